using System.Collections.Concurrent;
using System.Net;
using SwarmNet.Agent.Network;
using SwarmNet.Agent.Tasks;
using SwarmNet.Features.Bench.Load;
using SwarmNet.Linux;

namespace SwarmNet.Features.Bench;

/// <summary>A node's part in a benchmark: at most one server, which closes by itself, and one sample at a time.</summary>
/// <param name="network">The node's network.</param>
/// <param name="time">Closes the server.</param>
public sealed class BenchNode(INodeNetwork network, TimeProvider time) : IDisposable
{
    // How long a server outlasts the sample that it was opened for.
    private static readonly TimeSpan s_grace = TimeSpan.FromSeconds(20);

    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<string, string> _namespaces = new();
    private LoadServer? _server;
    private ITimer? _closing;
    private int _isMeasuring;

    /// <summary>The controller of a benchmark's task; null for any other task.</summary>
    public ITaskController? ControllerFor(SwarmTask task) =>
        task.Spec?.Container?.Image == BenchTask.Image ? new BenchTask(task, network, _namespaces) : null;

    /// <summary>Closes the server.</summary>
    public void Dispose() => StopServing();

    internal void StopServing()
    {
        lock (_lock)
        {
            _closing?.Dispose();
            _server?.Dispose();
            (_closing, _server) = (null, null);
        }
    }

    /// <summary>Replaces the server. On the host it listens on <paramref name="hostAddress"/> only.</summary>
    internal (int Port, int UdpPort) Serve(ServeOrder order, IPAddress hostAddress)
    {
        CheckLimits(order.Port, order.Streams, order.Seconds);
        using var space = Open(order.Task);
        var address = space is not null ? IPAddress.Any : order.IsLoopback ? IPAddress.Loopback : hostAddress;
        lock (_lock)
        {
            StopServing();
            var server = _server = LoadServer.Start(new IPEndPoint(address, order.Port), order.Key, order.Streams, space);
            var lifetime = TimeSpan.FromSeconds(order.Seconds) + s_grace;
            _closing = time.CreateTimer(_ => server.Dispose(), null, lifetime, Timeout.InfiniteTimeSpan);
            return (server.Port, server.UdpPort);
        }
    }

    internal async Task<LoadSample> MeasureAsync(MeasureOrder order, CancellationToken cancellationToken)
    {
        var load = order.Load;
        CheckLimits(load.Port, load.Streams, load.Seconds);
        CheckLimits(load.UdpPort, load.Streams, load.Seconds);
        if (load.Size is < LoadWire.MessageSize or > LoadTest.MaxSize)
        {
            throw new ApiException(400, $"a message has between {LoadWire.MessageSize} and {LoadTest.MaxSize} bytes");
        }

        if (!IPAddress.TryParse(load.Address, out var address) || !(load.Test == LoadTest.Dns
            ? order.Task.Length > 0 && IPAddress.IsLoopback(address) && load.Name.Length is > 0 and < 64
            : LoadTest.OfServer.Contains(load.Test)))
        {
            throw new ApiException(400, "a sample needs a known test and an IP address, and DNS is measured at a task's own resolver");
        }

        using var space = Open(order.Task);
        if (Interlocked.Exchange(ref _isMeasuring, 1) == 1)
        {
            throw new ApiException(409, "this node is taking another sample: wait for it to end");
        }

        try
        {
            return await LoadClient.MeasureAsync(load, space, cancellationToken);
        }
        finally
        {
            Volatile.Write(ref _isMeasuring, 0);
        }
    }

    private static void CheckLimits(int port, int streams, double seconds)
    {
        if (port is < 0 or > ushort.MaxValue || streams is < 1 or > LoadTest.MaxStreams || seconds is not (> 0 and <= LoadTest.MaxSeconds))
        {
            throw new ApiException(400, $"a sample has a port, at most {LoadTest.MaxStreams} streams and at most {LoadTest.MaxSeconds} s");
        }
    }

    private NetworkNamespace? Open(string taskId) => taskId.Length == 0 ? null
        : _namespaces.TryGetValue(taskId, out var path) ? NetworkNamespace.Open(path)
        : throw new ApiException(404, "the benchmark's task no longer runs on this node");
}
