using System.Net;
using System.Threading.Channels;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Network;
using SwarmNet.Agent.Session;
using SwarmNet.Ca;
using SwarmNet.Linux;
using SwarmNet.WireGuard;

namespace SwarmNet.Features.WireGuard;

/// <summary>
/// A node's part of a swarm over WireGuard. Sessions deliver the plan and take the report. One loop owns the stored state, and puts the
/// plan into force.
/// </summary>
internal sealed partial class WireGuardNode(
    string folder, HostAddresses addresses, NodeSecurity security, NodeNetwork network, ILogger logger) : IUnderlay
{
    private static readonly TimeSpan s_switchPeriod = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(5);

    /// <summary>A little more than WireGuard waits before it repeats a handshake.</summary>
    private static readonly TimeSpan s_joinTimeout = TimeSpan.FromSeconds(7);

    private readonly string _nodeId = security.Certificate.Identity.NodeId;
    private readonly WireGuardTunnel _tunnel = new(addresses, network, logger);
    private readonly WireGuardProblems _problems = new(network.Problems, TimeProvider.System);

    // Asking may load a kernel module, so only a host with a public address does.
    private readonly Lazy<bool> _lacksSupport = new(() => ClearText.IsPublic(addresses.DataPath) && PeerMesh.WhyNot is not null);

    private readonly Channel<bool> _due = Channel.CreateBounded<bool>(1);
    private readonly Channel<bool> _reportDue = Channel.CreateBounded<bool>(1);
    private WireGuardState? _state;
    private WireGuardState? _saved;
    private WireGuardPlan? _inForce;
    private volatile WireGuardPlan? _plan;
    private volatile NodeWireGuard? _report;
    private volatile string? _fault;

    /// <summary>For <c>swarm info</c>; empty while WireGuard is off.</summary>
    public string Status => _plan is not { Phase: not WireGuardPhase.Off } plan ? ""
        : !plan.IsWanted ? "being turned off"
        : (_fault ?? _tunnel.Mesh?.Fault) is { } fault ? $"not working: {fault.TrimEnd('.')}"
        : plan.Phase != WireGuardPhase.Strict ? "being turned on"
        : _tunnel.Mesh is null ? "starting"
        : WireGuardProblems.Unreached(plan, _tunnel.Mesh).Select(member => member.Hostname).ToList() is [_, ..] names
            ? $"no tunnel to {Printable.Of(Wording.Names(names))}"
        : addresses.IsIPv6Only ? "on, over IPv6"
        : _report?.Host.IsBehindNat == true ? "on, behind NAT" : "on";

    /// <summary>Null while WireGuard is off.</summary>
    public IReadOnlyList<WireGuardPath>? Paths =>
        _plan is { } plan && _tunnel.Mesh is { } mesh ? WireGuardPaths.Of(mesh.GetPaths(), plan) : null;

    /// <inheritdoc cref="NodeNetwork.TunnelMtu"/>
    public int? Mtu => network.TunnelMtu;

    /// <summary>Where a host without an IPv4 route reaches a manager; null if it has a route, or that manager has no IPv6.</summary>
    public string? IPv6AddressOf(Peer manager) =>
        addresses.HasAlias && IPEndPoint.TryParse(manager.Addr, out var advertised) && addresses.SourceToward(manager.Addr) is null
        && _plan?.Members.FirstOrDefault(member => member.Host?.GossipAddr == $"{advertised.Address}")?.Host.Ipv6Addr is [_, ..] address
            ? $"[{address}]:{advertised.Port}"
            : null;

    /// <summary>Puts the stored plan into force. Call it before the node's networks are adopted.</summary>
    /// <param name="isJoining">Waits for the first path, so that the node passes its overlay check.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task StartAsync(bool isJoining, CancellationToken cancellationToken)
    {
        _tunnel.Changed += Wake;
        _state = _saved = WireGuardStates.Load(folder, logger);
        _plan = _state?.Plan;
        await SyncAsync(cancellationToken);
        var deadline = DateTime.UtcNow + s_joinTimeout;
        while (isJoining && DateTime.UtcNow < deadline
            && _tunnel.Mesh is { Fault: null } mesh && mesh.GetPaths() is [_, ..] paths && paths.All(path => path.IsUp != true))
        {
            await Task.Delay(s_switchPeriod / 5, cancellationToken);
        }
    }

    public void Describe(NodeDescription description) =>
        (description.DataPathAddr, description.LacksWireguard) = ($"{addresses.DataPath}", _lacksSupport.Value);

    public async Task RunAsync(AgentSessionOptions options, CancellationToken cancellationToken)
    {
        using var timer = new Timer(_ => Wake());
        try
        {
            do
            {
                await SyncAsync(cancellationToken);
                var period = _state is null ? Timeout.InfiniteTimeSpan
                    : _plan?.Phase == WireGuardPhase.Accept ? s_switchPeriod : Polling.Delay(s_period, TimeProvider.System);
                timer.Change(period, Timeout.InfiniteTimeSpan);
            }
            while (await _due.Reader.ReadAsync(cancellationToken));
        }
        catch (OperationCanceledException)
        {
            // The session's owner stops.
        }
    }

    public async Task RunSessionAsync(ChannelBase control, ChannelBase bulk, CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var client = new WireGuardDirectory.WireGuardDirectoryClient(control);
        var reporting = Task.CompletedTask;
        try
        {
            using var watch = client.WatchWireGuard(new WatchWireGuardRequest(), cancellationToken: cancellationToken);
            WireGuardPlan? plan = null;
            await foreach (var message in watch.ResponseStream.ReadAllAsync(cancellationToken))
            {
                reporting = plan is null ? ReportAsync(client, ending.Token) : reporting;
                _plan = plan = WireGuardStates.Merge(plan, message);
                Wake();
            }
        }
        finally
        {
            await ending.CancelAsync();
            await reporting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>The node leaves its swarm. Its session must have ended.</summary>
    public async Task RemoveAsync()
    {
        await _tunnel.DisposeAsync();
        WireGuardTunnel.Remove(folder, network);
        if (StoredPath.IsFile(WireGuardStates.PathIn(folder)))
        {
            File.Delete(WireGuardStates.PathIn(folder));
        }
    }

    /// <summary>The tunnel stays.</summary>
    public ValueTask DisposeAsync() => _tunnel.DisposeAsync();

    private void Wake() => _due.Writer.TryWrite(true);

    private async Task SyncAsync(CancellationToken cancellationToken)
    {
        string? fault = null;
        var plan = _plan;
        try
        {
            if (plan is { Phase: WireGuardPhase.Off })
            {
                await TurnOffAsync(cancellationToken);
            }
            else if (plan is not null && !IsInForce(plan))
            {
                _inForce = null;
                await TurnOnAsync(plan, cancellationToken);
                _inForce = plan;
            }
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            fault = e.Message;
        }

        _fault = fault;
        if (_report is { } report && plan is not null && security.Certificate.Identity.NodeRole == NodeRole.Manager)
        {
            _report = new NodeWireGuard
            {
                Host = report.Host,
                Phase = report.Phase,
                ReachesAll = report.ReachesAll,
                Reached = { WireGuardPaths.NewlyReached(plan, _tunnel.Mesh, _nodeId) },
            };
        }

        _reportDue.Writer.TryWrite(true);
        if (_problems.Update(fault, plan, _tunnel.Mesh))
        {
            LogFault(fault!);
        }
    }

    /// <summary>Spares an idle node with many peers the comparison of all of them.</summary>
    private bool IsInForce(WireGuardPlan plan) => ReferenceEquals(plan, _inForce) && plan.Phase != WireGuardPhase.Accept
        && _tunnel.Mesh is { Fault: null } && _state is { NextPrivateKey.IsEmpty: true }
        && _state.CertificateSerial == security.Certificate.Certificate.SerialNumber
        && _report?.Host.Ipv6Addr == (addresses.IPv6?.ToString() ?? "");

    private async Task TurnOffAsync(CancellationToken cancellationToken)
    {
        // Without a state there may still be a link: the file was damaged.
        if (_state is not null || WireGuardTunnel.IsLeft(folder))
        {
            await network.UseTunnelAsync(null, cancellationToken);
            await RemoveAsync();
            (_state, _saved, _report) = (null, null, null);
        }
    }

    private async Task TurnOnAsync(WireGuardPlan plan, CancellationToken cancellationToken)
    {
        var state = _state = WireGuardStates.Next(_state, plan, security.Certificate, _tunnel.Mesh?.PrivateKey);
        var report = new NodeWireGuard { Host = WireGuardStates.HostOf(state, addresses), Phase = _report?.Phase ?? WireGuardPhase.Off };
        try
        {
            try
            {
                if (!state.Equals(_saved))
                {
                    WireGuardStates.Save(folder, state);
                    _saved = state;
                }
            }
            finally
            {
                // A full disk must not keep a removed node in.
                if (WireGuardStates.MeshPlanOf(state, _nodeId) is { } meshPlan)
                {
                    await _tunnel.ApplyAsync(meshPlan, (ushort)plan.DataPathPort, cancellationToken);
                    report.Phase = plan.Phase;
                    report.ReachesAll = plan.Phase == WireGuardPhase.Accept
                        && !WireGuardProblems.Unreached(plan, _tunnel.Mesh).Any()
                        && plan.Members.All(member => member.IsDown || member.Host is not null);
                }
            }
        }
        finally
        {
            _report = report;
        }
    }

    /// <summary>Sends the report when it changes, and again while the managers do not have its addresses.</summary>
    private async Task ReportAsync(WireGuardDirectory.WireGuardDirectoryClient client, CancellationToken cancellationToken)
    {
        NodeWireGuard? sent = null;
        while (await _reportDue.Reader.ReadAsync(cancellationToken))
        {
            var stored = _plan?.Members.FirstOrDefault(member => member.NodeId == _nodeId)?.Host;
            if (_report is not { } report || (report.Equals(sent) && stored?.GossipAddr == report.Host.GossipAddr))
            {
                continue;
            }

            try
            {
                var response =
                    await client.ReportWireGuardAsync(report, deadline: DateTime.UtcNow + s_period, cancellationToken: cancellationToken);
                sent = report;
                _problems.Refused(response.Conflict);
            }
            catch (RpcException e) when (!cancellationToken.IsCancellationRequested)
            {
                // The leader may have stored it all the same.
                sent = null;
                _problems.Refused(e.StatusCode is StatusCode.InvalidArgument or StatusCode.FailedPrecondition ? e.Status.Detail : "");
            }
        }
    }

    [LoggerMessage(3090, LogLevel.Error, "WireGuard is not as the swarm wants it; this is tried again: {Reason}")]
    private partial void LogFault(string reason);
}
