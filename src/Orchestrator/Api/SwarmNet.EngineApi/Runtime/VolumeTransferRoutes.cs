using System.Text;
using SwarmNet.Engine.Volumes;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.Features.Volumes;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>Not Docker's: the contents of this node's volumes.</summary>
internal sealed class VolumeTransferRoutes(EngineApiOptions options)
{
    private readonly VolumeTransfers? _transfers =
        options is { Volumes: { } store, Containers: { } containers } ? new VolumeTransfers(store, containers) : null;

    public IEnumerable<ApiRoute> All =>
    [
        new("GET", "/swarmnet/volumes/{name}/archive", request =>
            Transfers.ExportAsync(request["name"], request.QueryBool("live"), () => request.StartStreamAsync("application/x-tar"),
                request.Aborted)),
        new("PUT", "/swarmnet/volumes/{name}/archive", StageAsync),
        new("POST", "/swarmnet/volumes/{name}/install", request =>
            AnswerAsync(request, "Replaced", Transfers.Install(request["name"], request.Query("id")))),
    ];

    private VolumeTransfers Transfers => _transfers ?? throw new ApiException(501, "this engine keeps no volumes");

    private static Task AnswerAsync(ApiRequest request, string name, string value) => request.WriteJsonAsync(200, json =>
    {
        json.WriteStartObject();
        json.WriteString(name, value);
        json.WriteEndObject();
    });

    private async Task StageAsync(ApiRequest request)
    {
        VolumeRecord? like = null;
        if (request.Query("like") is { Length: > 0 } text)
        {
            var source = GoObject.Parse(Encoding.UTF8.GetBytes(text), "Volume");
            like = new VolumeRecord(request["name"], "", default, source.Map("Labels"), "") { Options = source.Map("Options") };
        }

        await AnswerAsync(request, "ID", await Transfers.StageAsync(request["name"], like, request.UnlimitedBody(), request.Aborted));
    }
}
