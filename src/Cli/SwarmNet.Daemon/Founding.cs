using Grpc.Core;
using SwarmNet.Agent.Network;
using SwarmNet.Ca;
using SwarmNet.EngineApi;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Manager;
using SwarmNet.Manager.AtRest;
using SwarmNet.Manager.Control;
using SwarmNet.Raft;

namespace SwarmNet.Daemon;

/// <summary>This node becomes the only manager of a swarm: a new one, one out of a backup, or what is left of the present one.</summary>
internal sealed class Founding(NodePlace place)
{
    // The first set-up of the network loads kernel modules, which takes long on a slow host.
    private static readonly TimeSpan _patience = TimeSpan.FromMinutes(2);

    private ManagerRole Role => place.Manager;

    public Task<string> InitAsync(SwarmInit request, CancellationToken cancellationToken) => ExplainAsync(
        () => FoundAsync(Checked(request), options => ManagerFactory.BootstrapAsync(
            options with
            {
                Availability = request.Availability,
                ClusterSpec = request.Spec,
                DefaultAddressPool = request.DefaultAddrPool,
                SubnetSize = request.SubnetSize,
                Routes = RouteReport.ReadHost(),
                DataPathPort = request.DataPathPort,
                AutoLock = request.AutoLockManagers,
            },
            cancellationToken)));

    /// <summary>The survivor of a swarm that lost its majority for good becomes its only manager, at the addresses asked for.</summary>
    public Task<string> ForceNewClusterAsync(SwarmInit request, MembershipFile file)
    {
        if (!ManagerFolder.Exists(place.Options.SwarmState))
        {
            throw new ApiException(503, $"--force-new-cluster needs the swarm's state, which managers have: {SwarmTexts.Worker}");
        }

        if (request.AdvertiseAddr.Length > 0 || request.DataPathAddr.Length > 0)
        {
            var addresses = Resolve(request);
            file = addresses.ToFile(isManager: true) with { HasMoved = addresses.AdvertiseText != file.AdvertiseAddr };
        }
        else
        {
            file = place.Follow(file, maySubstitute: true);
        }

        return ExplainAsync(async () =>
        {
            await place.PauseAsync();
            await Role.StopAsync();
            try
            {
                var security = Resuming.LoadSecurity(place.Options, Role.UnlockKey);
                return await EnterAsync(await Role.OpenAsync(file, security, forceNewCluster: true, CancellationToken.None), file, isJoining: false);
            }
            catch (Exception e)
            {
                place.Error = e.Message;
                await Role.StopAsync();
                throw;
            }
        });
    }

    private NodeAddresses Checked(SwarmInit request)
    {
        var addresses = Resolve(request);
        Additions.PrepareFounding(request.Spec, addresses.Advertise, addresses.DataPath);
        return addresses;
    }

    private NodeAddresses Resolve(SwarmInit request) => place.Resolve(request.ListenAddr, request.AdvertiseAddr, request.DataPathAddr);

    /// <summary>What went wrong, as the API says it.</summary>
    public static async Task<string> ExplainAsync(Func<Task<string>> found)
    {
        try
        {
            return await found();
        }
        catch (ControlException e)
        {
            throw new ApiException(e.Code == StatusCode.Unimplemented ? 501 : 400, e.Message);
        }
        catch (Exception e) when (e is IOException or RaftException or CaException)
        {
            throw new ApiException(500, e.Message);
        }
        catch (TimeoutException)
        {
            throw new ApiException(500, "the manager did not accept its own node in time: see the daemon's log");
        }
    }

    /// <summary>When it fails nothing of the swarm is left.</summary>
    public async Task<string> FoundAsync(
        NodeAddresses addresses, Func<SwarmManagerOptions, Task<SwarmManager>> make, bool isInPlace = false, bool isMigrated = false)
    {
        // A daemon that is killed here leaves a manager without a membership. It may also be one that has only lost that file.
        if (ManagerFolder.Exists(place.Options.SwarmState))
        {
            var aside = FormattableString.Invariant($"{place.Options.SwarmState}.unfinished-{DateTime.UtcNow:yyyyMMddHHmmssfff}");
            Directory.Move(place.Options.SwarmState, aside);
        }

        try
        {
            var manager = await make(Role.Options(addresses.AdvertiseText));
            var file = addresses.ToFile(isManager: true) with { IsRestoredInPlace = isInPlace, IsMigrated = isMigrated };
            await Role.UseAsync(manager, file);
            return await EnterAsync(manager, file, isJoining: true);
        }
        catch
        {
            await place.ForgetAsync();
            throw;
        }
    }

    private async Task<string> EnterAsync(SwarmManager manager, MembershipFile file, bool isJoining)
    {
        await place.EnterAsync(file, manager.Security, [file.AdvertiseAddr], isJoining, _patience, CancellationToken.None);
        return manager.NodeId;
    }
}
