using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using SwarmNet.Engine;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Overlay.Counting;
using Port = (byte Protocol, ushort Number);
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace SwarmNet.Agent.Network.Traffic;

/// <summary>
/// What this node's tasks and published ports carry, by service, read from the kernel when it is collected. It is told of changes under the gate, and a collection
/// does not wait for that.
/// </summary>
internal sealed partial class TrafficMetrics : IDisposable
{
    /// <summary>Other nodes announce them; the lowest are counted.</summary>
    private const int MaxPorts = 512;
    private const int MaxNameLength = 63;

    private static readonly Tag _receive = new("network.io.direction", "receive");
    private static readonly Tag _transmit = new("network.io.direction", "transmit");

    private readonly Meter _meter = new(AgentTelemetry.MeterName);
    private readonly Lock _lock = new();
    private readonly bool _countsPortBytes;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ServiceLedger _ledger;
    private readonly Dictionary<string, SandboxState> _sandboxes = [];
    private IReadOnlyList<NetworkEndpoint> _ingress = [];
    private Dictionary<Port, (string Service, long SeenAt)> _ports = [];
    private string _lastProblem = "";
    private bool _isDisposed;

    public TrafficMetrics(bool countsPortBytes, TimeProvider time, ILogger logger)
    {
        (_countsPortBytes, _time, _logger, _ledger) = (countsPortBytes, time, logger, new ServiceLedger(time));

        // A killed daemon's: nobody may read them any more.
        Count([]);
        var services = new Observation<EndpointCount>(_meter, ReadServices);
        services.Counter("swarmnet.service.network.io", "By", "Traffic of a service's tasks.", (c => c.ReceivedBytes, _receive), (c => c.SentBytes, _transmit));
        services.Counter("swarmnet.service.connections", "{connection}", "TCP connections accepted and attempted.", (c => c.Accepted, _receive), (c => c.Opened, _transmit));
        services.Counter("swarmnet.service.connections.failed", "{connection}", "TCP handshakes that were refused or timed out.", c => c.Failed);
        services.Counter("swarmnet.service.packets.dropped", "{packet}", "Packets lost at an interface, a listener's queue or a UDP socket.", c => c.Dropped);
        services.Gauge("swarmnet.service.connections.open", "{connection}", "Established TCP connections.", c => c.Established);
        var ports = new Observation<PortCount>(_meter, ReadPorts);
        if (countsPortBytes)
        {
            ports.Counter("swarmnet.port.io", "By", "Traffic of a published port.", (c => c.ReceivedBytes, _receive), (c => c.SentBytes, _transmit));
        }

        ports.Counter("swarmnet.port.connections", "{connection}", "Flows sent on to a task.", c => c.Connections);
        ports.Counter("swarmnet.port.connections.refused", "{connection}", "Attempts that found no task.", c => c.Refused);
    }

    public void UseIngress(IReadOnlyList<NetworkEndpoint> endpoints) => Volatile.Write(ref _ingress, endpoints);

    public void Add(SandboxState sandbox, bool isAdopted)
    {
        lock (_lock)
        {
            if (sandbox.ServiceName.Length > 0)
            {
                _sandboxes[sandbox.TaskId] = sandbox;
                _ledger.Add(sandbox.TaskId, sandbox.ServiceName, isAdopted, () => Try<EndpointCount?>(() => EndpointCount.Read(sandbox.Namespace)));
            }
        }
    }

    /// <summary>Before its namespace is closed.</summary>
    public void Remove(SandboxState sandbox)
    {
        lock (_lock)
        {
            _sandboxes.Remove(sandbox.TaskId);
            _ledger.Remove(sandbox.TaskId);
        }
    }

    /// <summary>Also takes the ports' counters out of the kernel.</summary>
    public void Dispose()
    {
        _meter.Dispose();
        lock (_lock)
        {
            _isDisposed = true;
            Count([]);
        }
    }

    private static Tag TagOf(string service) => new("swarm.service.name", service[..Math.Min(service.Length, MaxNameLength)]);

    private List<(EndpointCount, Tag[])> ReadServices()
    {
        lock (_lock)
        {
            return _isDisposed ? [] : [.. _ledger.Read().Select(service => (service.Value, new[] { TagOf(service.Key) }))];
        }
    }

    private List<(PortCount, Tag[])> ReadPorts()
    {
        lock (_lock)
        {
            var now = _time.GetTimestamp();
            var inMesh = _ingress.SelectMany(endpoint => endpoint.Ports.Select(port => ((port.Protocol, port.Published), endpoint.ServiceName)));
            var onHost = _sandboxes.Values.SelectMany(sandbox => (sandbox.Result.Ports?.Ports ?? [])
                .Select(port => ((LocalEndpoint.ProtocolNumber(port.Protocol), (ushort)port.PublishedPort), sandbox.ServiceName)));
            foreach (var (port, service) in inMesh.Concat(onHost))
            {
                _ports[port] = (service, now);
            }

            // A port goes with its service's last task, which is when refusals matter.
            _ports = _ports.Where(port => _time.GetElapsedTime(port.Value.SeenAt) <= ServiceLedger.Linger).OrderBy(port => port.Key.Number).Take(MaxPorts).ToDictionary();
            return _isDisposed ? [] : [.. Count(_ports.Keys).Select(port => (port.Value, new Tag[]
            {
                TagOf(_ports[port.Key].Service), new("network.transport", TrafficEdge.NameOf(port.Key.Protocol)), new("server.port", (int)port.Key.Number),
            }))];
        }
    }

    private Dictionary<Port, PortCount> Count(IReadOnlyCollection<Port> ports) => Try(() => PortCounters.Read(null, ports, _countsPortBytes)) ?? [];

    private T? Try<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is NetlinkException or LinuxException)
        {
            if (e.Message != _lastProblem)
            {
                LogUnreadable(_lastProblem = e.Message);
            }

            return default;
        }
    }

    [LoggerMessage(7500, LogLevel.Warning, "Metrics of traffic are incomplete: {Reason}")]
    private partial void LogUnreadable(string reason);
}
