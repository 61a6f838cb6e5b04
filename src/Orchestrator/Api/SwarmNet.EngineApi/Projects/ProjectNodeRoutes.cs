using System.Runtime.CompilerServices;
using Google.Protobuf;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Plans;
using SwarmNet.EngineApi.Runtime;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Protocol;
using static SwarmNet.EngineApi.Access.RouteRights;

namespace SwarmNet.EngineApi.Projects;

/// <summary>Not Docker's: the routes of <c>swarm up</c> that each node answers by itself.</summary>
internal sealed class ProjectNodeRoutes(EngineApiOptions options, Func<ClusterAccess> cluster)
{
    private const int MaxConflicts = 100;

    // A share whose server is gone blocks whoever looks at it.
    private static readonly TimeSpan s_pathTimeout = TimeSpan.FromSeconds(10);

    public IEnumerable<ApiRoute> All =>
    [
        new("PUT", "/swarmnet/stacks/{name}/files/{digest}", UploadAsync, Deploy),
        new("GET", "/swarmnet/distribution/{name*}/volumes", RegistryUserAgent.PassOn(ListImageVolumesAsync), Deploy | Quiet),
        new("POST", "/swarmnet/node/volumes/{name}/compare", CompareAsync, Admin | Quiet),
        new("POST", "/swarmnet/node/paths", DescribePathsAsync, Admin | Quiet),
    ];

    public static IEnumerable<ApiRoute> Of(RouteContext api) => new ProjectNodeRoutes(api.Options, api.Cluster).All;

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> ChunksOf(
        Stream body, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var buffer = new byte[64 << 10];
        while (await body.ReadAsync(buffer, cancellationToken) is > 0 and var count)
        {
            yield return buffer.AsMemory(0, count);
        }
    }

    private async Task UploadAsync(ApiRequest request)
    {
        // Throws the reason if this node is no manager.
        _ = cluster();
        var store = options.Node.Parts.OfType<ProjectNode>().FirstOrDefault()?.Files
            ?? throw new ApiException(501, "a manager whose containers run in a Docker Engine keeps no files of projects: use another one");
        if (LocalImage.Parse($"{request["digest"]},{request.Query("size")}") is not { } pin)
        {
            throw new ApiException(400, "files are named by the sha256 digest of their list, and need the parameter size");
        }

        try
        {
            var files = new FileSet(DeploymentRoutes.OwnStack(request), pin.Id, pin.SizeBytes);
            await store.AddAsync(files, ChunksOf(request.UnlimitedBody()), request.Aborted);
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException)
        {
            throw new ApiException(400, e.Message);
        }

        await request.WriteEmptyAsync(204);
    }

    private async Task ListImageVolumesAsync(ApiRequest request)
    {
        var puller = options.Puller ?? throw new ApiException(501, "this engine does not talk to registries");
        var paths = await puller.ListVolumesAsync(
            RegistryRoutes.Name(request["name"]), RegistryRoutes.Credentials(request), request.Query("platform"), request.Aborted);
        await request.WriteListAsync(paths, static (json, path) => json.WriteStringValue(path));
    }

    /// <summary>With a manifest, the answer has its conflicts. Without one, it has the files that the volume last got.</summary>
    private async Task CompareAsync(ApiRequest request)
    {
        var bytes = (await request.ReadObjectAsync("CompareRequest")).Bytes("Manifest");
        var volume = options.Volumes?.Find(request["name"]) ?? throw new ApiException(404, $"get {request["name"]}: no such volume");
        try
        {
            using var folder = new PlaceFolder(volume.Path);
            var known = folder.ReadState().Base;
            var conflicts = bytes.Length > 0
                ? await Task.Run(() => new PlaceMerge(known, FileManifests.Parse(bytes), folder).Conflicts) : [];
            var isWritten = bytes.Length == 0 && await Task.Run(() => PlaceMerge.IsWritten(known, folder));
            await request.WriteJsonAsync(200, json =>
            {
                json.WriteStartObject();
                json.WriteBase64String("Base", bytes.Length == 0 ? known?.ToByteArray() : null);
                json.WriteBoolean("IsWritten", isWritten);
                json.StringList("Conflicts", conflicts.Take(MaxConflicts));
                json.WriteEndObject();
            });
        }
        catch (InvalidDataException e)
        {
            throw new ApiException(409, $"volume {volume.Name}: {e.Message}");
        }
    }

    private async Task DescribePathsAsync(ApiRequest request)
    {
        var paths = (await request.ReadObjectAsync("PathsRequest")).Strings("Paths");
        if (paths.Count > PlanRoutes.MaxObjects
            || !paths.TrueForAll(path => path.StartsWith('/') && !path.Contains('\0', StringComparison.Ordinal)))
        {
            throw new ApiException(400, $"Paths must be at most {PlanRoutes.MaxObjects} absolute paths");
        }

        try
        {
            var kinds = await Task.Factory
                .StartNew(() => paths.ConvertAll(HostPaths.KindOf), request.Aborted, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .WaitAsync(s_pathTimeout, options.Time, request.Aborted);
            await request.WriteListAsync(kinds, static (json, kind) => json.WriteStringValue(kind.ToString()));
        }
        catch (TimeoutException)
        {
            throw new ApiException(504, $"a path gave no answer within {s_pathTimeout.TotalSeconds} s");
        }
    }
}
