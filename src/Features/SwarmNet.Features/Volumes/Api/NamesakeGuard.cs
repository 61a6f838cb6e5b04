using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Passing;
using SwarmNet.EngineApi.Swarm;

namespace SwarmNet.Features.Volumes.Api;

/// <summary>Keeps a standalone container from getting an empty volume in the place of a service's data that is on another node.</summary>
internal sealed class NamesakeGuard(EngineApiOptions options, Func<ClusterAccess?> manager, EngineTunnel? engine)
{
    private static readonly TimeSpan s_quorumTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Puts the check before the route that creates containers, and leaves any other as it is.</summary>
    public ApiRoute Guard(ApiRoute route) => route.Pattern != "/containers/create" ? route : route.WithHandler(async request =>
    {
        await CheckAsync(request);
        await route.Handler(request);
    });

    /// <summary>A volume with a driver or its options is not empty for being new.</summary>
    private static IEnumerable<string> PlainVolumesOf(GoObject host)
    {
        var binds = host.String("VolumeDriver") is "" or "local" ? host.Strings("Binds") : [];
        var mounts = host.Objects("Mounts", "Mount").Where(mount => mount.String("Type") == "volume"
            && mount.Object("VolumeOptions", "VolumeOptions")?.Object("DriverConfig", "Driver") is null);
        return binds.Select(bind => bind.Split(':')[0]).Concat(mounts.Select(mount => mount.String("Source"))).Where(VolumeUse.IsName);
    }

    private static List<VolumeCopy> HomesOf(StoreView view, string name) =>
        VolumeCopy.Homes(view, null, new VolumeUse(name, "", IsWritable: true, IsPerSlot: true))
            .FindAll(copy => (copy.IsOwned || copy.Stamp is not null) && !copy.Volume.IsMissing);

    private async Task CheckAsync(ApiRequest request)
    {
        if (manager() is not { } swarm || !VolumeCopy.Where(swarm.View, _ => true).Any(copy => copy.NodeId != swarm.NodeId))
        {
            return;
        }

        var host = (await request.PeekObjectAsync("ContainerConfigWrapper")).Object("HostConfig", "HostConfig");
        foreach (var name in host is null ? [] : PlainVolumesOf(host.Value))
        {
            if (HoldersOf(name).Count == 0 || await ExistsAsync(name, request.Aborted))
            {
                continue;
            }

            if (!await HasQuorumAsync(request.Aborted))
            {
                return;
            }

            if (HoldersOf(name) is [_, ..] nodes)
            {
                throw new ApiException(409, $"volume {name} has its data on {Wording.List(nodes)}, and would be a new, empty one here: run "
                    + $"the container there, or use `swarm volume export {name}`. `swarm volume create {name}` makes an empty one");
            }
        }

        List<string> HoldersOf(string name) =>
            [.. HomesOf(swarm.View, name).Where(copy => copy.NodeId != swarm.NodeId).Select(copy => copy.NodeName)];
    }

    private async Task<bool> ExistsAsync(string name, CancellationToken cancellationToken) =>
        engine is null ? options.Volumes?.Find(name) is not null : await engine.HasAsync($"/volumes/{name}", cancellationToken);

    private async Task<bool> HasQuorumAsync(CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(s_quorumTimeout, options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            await (options.Node.Manager?.ConfirmReadAsync(either.Token) ?? Task.CompletedTask);
            return true;
        }
        catch (Exception error) when (error is ControlException || timeout.IsCancellationRequested)
        {
            return false;
        }
    }
}
