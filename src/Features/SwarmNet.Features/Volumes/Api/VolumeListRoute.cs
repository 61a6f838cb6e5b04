using System.Text.Json.Nodes;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Reach;
using SwarmNet.EngineApi.RemoteAccess;
using static SwarmNet.EngineApi.Access.RouteRights;

namespace SwarmNet.Features.Volumes.Api;

/// <summary>Not Docker's: the volumes of all nodes.</summary>
internal sealed class VolumeListRoute(RouteContext api)
{
    private readonly NodeQuestions _nodes = new(api.Cluster, api.Options.Time);

    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
        ApiRoute.OfSwarm([new("GET", "/swarmnet/cluster/volumes", new VolumeListRoute(api).VolumesAsync, Everybody | Quiet)]);

    /// <summary>The store's volumes come first, so that those of a node that is down are listed too, without their sizes.</summary>
    private Task VolumesAsync(ApiRequest request) =>
        _nodes.GatherAsync(request, ReachLevel.Read, NodeQuestions.ListTimeout, _nodes.OfEachNode(node => async (items, token) =>
    {
        var known = VolumeCopy.In(api.Cluster().View.Nodes.Get(node)).ToDictionary(copy => copy.Volume.Name, copy => new JsonObject
        {
            ["Name"] = copy.Volume.Name,
            ["Users"] = new JsonArray([.. copy.Volume.Users.Concat(copy.Volume.LeftBy).Select(slot => JsonValue.Create(slot))]),
            ["Status"] = copy.Status,
            ["Generation"] = copy.Volume.Stamp?.Generation,
            ["CopiedAt"] = copy.Volume.Stamp is { State: VolumeStamp.Types.State.Standby } stamp ? stamp.CopiedAt.ToDateTime() : null,
        });
        items.AddRange(known.Values);
        foreach (var volume in NodeAnswer.Objects(
            NodeAnswer.At(await api.AskNode(node, "GET", "/system/df?type=volume", null, token), "Volumes")))
        {
            var name = NodeAnswer.Text(volume["Name"]);
            if (!known.TryGetValue(name, out var item))
            {
                items.Add(item = new JsonObject { ["Name"] = name, ["Users"] = new JsonArray(), ["Status"] = "" });
            }

            item["Size"] = NodeAnswer.At(volume["UsageData"], "Size")?.DeepClone();
        }
    }));
}
