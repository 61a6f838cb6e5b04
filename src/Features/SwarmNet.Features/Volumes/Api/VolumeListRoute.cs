using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Reach;
using SwarmNet.EngineApi.RemoteAccess;

namespace SwarmNet.Features.Volumes.Api;

/// <summary>Not Docker's: the volumes of all nodes.</summary>
internal sealed class VolumeListRoute(RouteContext api)
{
    private readonly NodeQuestions<ListedVolume> _nodes = new(api.Cluster, api.Options.Time, static (volume, node, id) => volume with
    {
        Name = Printable.Of(volume.Name),
        Users = volume.Users.ConvertAll(user => Printable.Of(user)),
        Status = Printable.Of(volume.Status),
        Node = node,
        NodeID = id,
    });

    public static IEnumerable<ApiRoute> Of(RouteContext api) => [VolumeCalls.List.Map(new VolumeListRoute(api).VolumesAsync)];

    /// <summary>The store's volumes come first, so that those of a node that is down are listed too, without their sizes.</summary>
    private Task<Gathered<ListedVolume>> VolumesAsync(ApiRequest request, None _) =>
        _nodes.GatherAsync(request, ReachLevel.Read, NodeQuestions.ListTimeout, _nodes.OfEachNode(node => async (items, token) =>
    {
        var known = VolumeCopy.In(api.Cluster().View.Nodes.Get(node)).ToDictionary(copy => copy.Volume.Name, copy => new ListedVolume
        {
            Name = copy.Volume.Name,
            Users = [.. copy.Volume.Users, .. copy.Volume.LeftBy],
            Status = copy.Status,
            Generation = copy.Volume.Stamp?.Generation,
            CopiedAt = copy.Volume.Stamp is { State: VolumeStamp.Types.State.Standby } stamp ? stamp.CopiedAt.ToTime() : null,
        });
        items.AddRange(known.Values);
        foreach (var volume in NodeAnswer.Objects(
            NodeAnswer.At(await api.AskNode(node, "GET", "/system/df?type=volume", null, token), "Volumes")))
        {
            var name = NodeAnswer.Text(volume["Name"]);
            if (!known.TryGetValue(name, out var item))
            {
                items.Add(item = new() { Name = name });
            }

            item.Size = NodeAnswer.Number(NodeAnswer.At(volume["UsageData"], "Size"));
        }
    }));
}
