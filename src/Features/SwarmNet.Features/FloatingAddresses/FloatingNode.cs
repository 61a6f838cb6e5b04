using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Network;
using SwarmNet.Agent.Session;
using SwarmNet.Features.Diagnostics.Doctor;
using SwarmNet.Floating;
using SwarmNet.Linux;
using Area = SwarmNet.Protocol.NodeProblem.Types.Area;
using Obstacle = SwarmNet.Protocol.FloatingReport.Types.Obstacle;

namespace SwarmNet.Features.FloatingAddresses;

/// <summary>A node's part of floating addresses. It follows the last plan that it got, also after a restart without a manager.</summary>
internal sealed partial class FloatingNode : INodePart, ISessionFeature
{
    /// <summary>Other nodes stop routing to a daemon that is away for 13 s.</summary>
    private static readonly TimeSpan s_restart = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_handover = TimeSpan.FromSeconds(15);

    private readonly Lock _lock = new();
    private readonly NodeFitness _fitness = new();
    private readonly long _started = TimeProvider.System.GetTimestamp();
    private readonly string _path;
    private readonly FloatingHostOptions _options;
    private readonly NodeProblems _problems;
    private readonly ILogger _logger;
    private readonly Channel<bool> _due = Channel.CreateBounded<bool>(1);
    private volatile FloatingReport _report = new();
    private FloatingPlan? _plan;
    private FloatingPlan? _saved;
    private FloatingHost? _host;
    private ByteString? _hostKey;
    private ITimer? _timer;
    private TunnelWatch? _tunnel;
    private Task _pinging = Task.CompletedTask;
    private bool _hasEnded;

    /// <param name="folder">The swarm's state folder.</param>
    /// <param name="nodeId">This node.</param>
    /// <param name="command">The setting <c>floating-address-command</c>; null without it.</param>
    /// <param name="problems">The node's problems, some of which mean that it cannot serve the routing mesh.</param>
    /// <param name="logger">Gets each change.</param>
    public FloatingNode(string folder, string nodeId, string? command, NodeProblems problems, ILogger logger)
    {
        (_path, _problems, _logger) = (Path.Combine(folder, "floating.pb"), problems, logger);
        _options = new()
        {
            Name = nodeId,
            Key = default,
            ClaimAsync = command is null ? null : (address, token) => ClaimCommand.RunAsync(command, address, token),
        };
    }

    /// <summary>Null until the node has them.</summary>
    private (NodeGossip Gossip, ManagerContact Contact)? Links { get; set; }

    /// <summary>Does not wait for the network, because the kernel keeps a held address only for a few more seconds.</summary>
    public Task StartAsync()
    {
        _plan = _saved = DurableFile.Read(_path, TryParse, _logger, "the node holds no floating address until a manager has answered");
        Follow();
        _timer = TimeProvider.System.CreateTimer(_ => Tick(), null, Polling.Delay(s_period, TimeProvider.System), s_period);
        return Task.CompletedTask;
    }

    /// <summary>It must stop before gossip does, so it is disposed twice.</summary>
    public IAsyncDisposable Attach(RunningNode node)
    {
        Links = (node.Gossip, node.Session.Contact);
        if (node.Parts.OfType<DoctorFeature.Part>().FirstOrDefault()?.Probes is { } probes)
        {
            _tunnel = new TunnelWatch(probes, _logger);
        }

        return this;
    }

    /// <summary>Takes the plan from the node's object in a session message. A node that has never had one reports nothing.</summary>
    public void Use(Node? node)
    {
        lock (_lock)
        {
            _plan = node is null ? _plan : node.FloatingPlan;
            _fitness.IsPlanConfirmed |= node is not null;
            Follow();
            _ = (_plan is not null || node?.FloatingReport is not null) && _due.Writer.TryWrite(true);
        }
    }

    public async Task RunSessionAsync(ChannelBase control, ChannelBase bulk, CancellationToken cancellationToken)
    {
        while (await _due.Reader.ReadAsync(cancellationToken))
        {
            try
            {
                await new FloatingReports.FloatingReportsClient(control).ReportFloatingAsync(_report, cancellationToken: cancellationToken);
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable)
            {
                await Task.Delay(s_period, cancellationToken);
                _due.Writer.TryWrite(true);
            }
        }
    }

    /// <summary>Hands the addresses over, and gives the connections that were just opened a second to end.</summary>
    public async Task WithdrawAsync()
    {
        if (_host is { } host)
        {
            var wasHolder = host.Status.Any(status => status.IsHeld);
            using var patience = new CancellationTokenSource(s_handover);
            await host.LeaveAsync(patience.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(wasHolder ? s_period : TimeSpan.Zero);
        }

        End(host => host.Dispose());
    }

    /// <summary>The daemon is expected back, so the kernel keeps the addresses.</summary>
    public async ValueTask DisposeAsync()
    {
        await (_timer?.DisposeAsync() ?? ValueTask.CompletedTask);
        End(host => host.Suspend(s_restart));
    }

    private static FloatingPlan? TryParse(byte[] bytes)
    {
        try
        {
            return FloatingPlan.Parser.ParseFrom(bytes) is { Key.Length: >= 16 } plan
                && plan.Addresses.SelectMany(one => one.Peers.Append(one.Address)).Concat(plan.TunnelPeers)
                    .All(text => IPAddress.IsValid(text)) ? plan : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private void End(Action<FloatingHost> stop)
    {
        lock (_lock)
        {
            if (_host is not null)
            {
                stop(_host);
            }

            (_host, _hasEnded) = (null, true);
            Publish(new FloatingReport());
        }
    }

    private void Tick()
    {
        lock (_lock)
        {
            Follow();
            if (!_hasEnded && _tunnel is not null && _pinging.IsCompleted)
            {
                _pinging = _tunnel.PingAsync(_plan);
            }
        }
    }

    private void Follow()
    {
        lock (_lock)
        {
            if (_hasEnded)
            {
                return;
            }

            if (Links?.Contact.IsRemoved == true)
            {
                _plan = null;
            }

            var silence = Links?.Contact.Silence ?? TimeSpan.Zero;
            _fitness.Observe(TimeProvider.System.GetElapsedTime(_started), Serves(), silence, _tunnel?.Misses ?? 0);
            if (_plan is null && _saved is null && _host is null)
            {
                return;
            }

            var failure = Try(Apply) ?? Try(Save);
            var states = _host?.Status.Select(status => new FloatingReport.Types.State
            {
                Address = status.Address.ToString(),
                IsHeld = status.IsHeld,
                Obstacle = failure is null ? (Obstacle)status.Obstacle : Obstacle.Failure,
                Problem = failure ?? status.Problem,
            }) ?? _plan?.Addresses.Select(one =>
                new FloatingReport.Types.State { Address = one.Address, Obstacle = Obstacle.Failure, Problem = failure ?? "" });
            Publish(new FloatingReport
            {
                Addresses = { states ?? [] },
                TunnelAddress = _tunnel?.Address ?? "",
                IsTunnelBlocked = _fitness.IsTunnelBlocked,
            });
        }

        static string? Try(Action step)
        {
            try
            {
                step();
                return null;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or SocketException)
            {
                return e is SocketException ? $"port {FloatingHostOptions.DefaultPort}/udp cannot be used: {e.Message}" : e.Message;
            }
        }
    }

    private bool? Serves() => Links?.Gossip is not { Node: not null } gossip ? null : gossip.Fault.Length == 0 && (_plan is null
        || !_problems.Current.Any(one =>
            one is { AffectsAllTasks: true, IsWarning: false, Kind: Area.Network or Area.Port or Area.Firewall }));

    private void Apply()
    {
        if (_plan is { Addresses.Count: > 0 })
        {
            UseKey(_plan.Key);
        }
        else if (_host is { Status.Count: 0 })
        {
            _host.Dispose();
            _host = null;
        }

        var addresses =
            from one in _plan?.Addresses ?? []
            select new FloatingAddress(IPAddress.Parse(one.Address), [.. one.Peers.Select(IPAddress.Parse)])
            {
                Fitness = _fitness.For(_plan!, one, asHolder: false),
                FitnessAsHolder = _fitness.For(_plan!, one, asHolder: true),
            };
        _host?.Apply([.. addresses]);
    }

    private void UseKey(ByteString key)
    {
        if (_host is null)
        {
            _host = FloatingHost.Open(_options with { Key = key.Memory });
            Watch(_host);
        }
        else if (key != _hostKey)
        {
            _host.ChangeKey(key.Memory, FloatingKeys.Overlap);
        }

        _hostKey = key;
    }

    private void Watch(FloatingHost host) => host.Changed.ContinueWith(
        _ =>
        {
            Watch(host);
            Follow();
        },
        TaskScheduler.Default);

    private void Save()
    {
        if (_plan is null && _saved is not null)
        {
            DurableFile.Delete(_path);
        }
        else if (_plan?.Equals(_saved) == false)
        {
            DurableFile.Replace(_path, _plan.ToByteArray(), DurableFile.Secret);
        }

        _saved = _plan;
    }

    private void Publish(FloatingReport report)
    {
        if (!report.Equals(_report))
        {
            foreach (var state in report.Addresses.Except(_report.Addresses))
            {
                LogState(_logger, state.Address, state.IsHeld ? "held" : "not held", state.Problem);
            }

            _report = report;
            _due.Writer.TryWrite(true);
        }
    }

    [LoggerMessage(5290, LogLevel.Information, "The floating address {Address} is {State} here. {Problem}")]
    private static partial void LogState(ILogger logger, string address, string state, string problem);
}
