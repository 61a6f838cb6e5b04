using System.Net.Sockets;
using SwarmNet.Overlay.Balancing;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// Decides when a mesh looks for the flows that its changes make void, and forgets them. Only the connections to a backend that has left
/// a port which stays can wait for a <see cref="SharedWalk"/>. Callers hold the mesh's lock.
/// </summary>
internal sealed class StaleFlows : IDisposable
{
    private const byte UdpProtocol = 17;

    private readonly BalancerEngine _engine;
    private readonly FlowOffload _offload;
    private readonly AddressFamily _family;
    private readonly RoutingMeshOptions _options;
    private readonly TranslatedFlows _translated;
    private readonly SharedWalk _walk;

    // The changes since the last walk.
    private BalancePlan _pending = new();
    private long _lastChange;

    public StaleFlows(RoutingMeshOptions options, Lock owner, BalancerEngine engine, FlowOffload offload, AddressFamily family)
    {
        (_engine, _offload, _family, _options, _translated) = (engine, offload, family, options, options.SharedFlows ?? new());
        _walk = new SharedWalk(owner, Walk, options.Time);
    }

    /// <summary>Call it before these are applied: an address that becomes a backend again must not inherit flows.</summary>
    public void BeforeChange(Dictionary<ulong, WantedFrontend?> wanted)
    {
        HashSet<ulong> gone = [.. _pending.GoneTargets.Select(static pair => pair.Target >> 16)];
        if (gone.Count > 0 && wanted.Values.Any(frontend => frontend?.Targets.Any(target => gone.Contains(target.Id >> 16)) == true))
        {
            _walk.Flush();
        }
    }

    public void AfterChange(BalancePlan plan)
    {
        // A drained backend keeps its connections, and a port that only gets more slots has translated all along.
        var leaving = plan.LeavingTargets.FindAll(static pair => IsUdp(pair.Frontend));
        var served = plan.RemovedTiers.Select(static tier => tier.Frontend);
        var opened = plan.AddedTiers.ExceptBy(served, static tier => tier.Frontend).ToList();
        if (leaving.Count + opened.Count + plan.GoneTargets.Count == 0)
        {
            return;
        }

        _lastChange = _translated.NoteChange();
        _pending.LeavingTargets.AddRange(leaving);
        _pending.AddedTiers.AddRange(opened);
        _pending.GoneTargets.AddRange(plan.GoneTargets);
        foreach ((ulong frontend, FrontendState? state) in plan.Result)
        {
            _pending.Result[frontend] = state;
        }

        _walk.Request(mayWait: _options.SharesWalks && leaving.Count + opened.Count + plan.RemovedFrontends.Count == 0);
    }

    /// <summary>Makes a walk that waits, or has failed.</summary>
    public void Flush() => _walk.Flush();

    public void Dispose() => _walk.Dispose();

    private static bool IsUdp(ulong frontend) => PortFrontend.Of(frontend).Protocol == UdpProtocol;

    private void Walk()
    {
        // After a change that failed, the backends in force are unknown, and living connections would count as void.
        if (!_engine.IsKnown)
        {
            throw new OverlayException("The connections to former backends cannot be ended before the published ports are in force again.");
        }

        var socket = _engine.Socket.Conntrack;
        var flows = new MeshFlows(_pending, _engine.Current, _family);
        _offload.Forget(flows.Find(socket, () => _translated.List(_options.Namespace, socket, _lastChange)));
        _pending = new();
    }
}
