using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;

namespace SwarmNet.Features.Bench.Load;

/// <summary>Takes samples. It sends load only to an address at which a <see cref="LoadServer"/> has accepted the key.</summary>
internal static class LoadClient
{
    // A busy server may be late to count its first datagram, which must not be blamed on a firewall.
    private const int MaxLooks = 20;

    // For datagrams that are still queued when the sender stops.
    private static readonly TimeSpan s_drainTime = TimeSpan.FromMilliseconds(100);

    /// <summary>Measures from <paramref name="space"/>, or else from this process's network namespace.</summary>
    /// <exception cref="IOException">The server cannot be reached, or failed.</exception>
    public static async Task<LoadSample> MeasureAsync(LoadOrder order, NetworkNamespace? space, CancellationToken cancellationToken)
    {
        var loops = Enumerable.Range(0, order.Test == LoadTest.Streams ? order.Streams : 1).Select(_ => new LoadLoop(order)).ToList();
        var before = await OnThreadAsync(space, () => ReadStatus(order));
        var busy = LoadMachine.Busy;
        var units = (await Task.WhenAll(loops.Select(loop => OnThreadAsync(space, () => loop.Run(cancellationToken))))).Sum();
        cancellationToken.ThrowIfCancellationRequested();
        if (order.Test == LoadTest.Udp)
        {
            await Task.Delay(s_drainTime, cancellationToken);
        }

        busy = LoadMachine.Busy - busy;
        var after = await OnThreadAsync(space, () => ReadStatus(order));
        for (var look = 0; order.Test == LoadTest.Udp && after?.Datagrams == before?.Datagrams && look < MaxLooks; look++)
        {
            await Task.Delay(s_drainTime, cancellationToken);
            after = await OnThreadAsync(space, () => ReadStatus(order));
        }

        if (after?.Instance != before?.Instance)
        {
            throw new IOException("several servers answer at this address: run one replica");
        }

        var arrived = order.Test == LoadTest.Udp ? Math.Min(units, after!.Value.Datagrams - before!.Value.Datagrams) : units;
        if (arrived <= 0)
        {
            throw new IOException("nothing arrived at the server: check the firewalls on the way");
        }

        var elapsed = Stopwatch.GetElapsedTime(loops.Min(loop => loop.Started), loops.Max(loop => loop.Ended));
        return new LoadSample(order.Test, elapsed.TotalSeconds, arrived)
        {
            Lost = units - arrived,
            Latency = loops[0].Latency is not { } all ? null
                : [all.Percentile(0.5) / 1e3, all.Percentile(0.99) / 1e3, all.Percentile(0.999) / 1e3],
            ClientCpuSeconds = busy.TotalSeconds,
            ServerCpuSeconds = (after?.Busy - before?.Busy)?.TotalSeconds,
            SharesMachine = after?.Machine == LoadMachine.Id,
        };
    }

    private static Task<T> OnThreadAsync<T>(NetworkNamespace? space, Func<T> work) => space?.RunApartAsync(work)
        ?? Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static ServerStatus? ReadStatus(LoadOrder order)
    {
        if (order.Test == LoadTest.Dns)
        {
            return null;
        }

        using var socket = LoadSocket.Connect(new IPEndPoint(IPAddress.Parse(order.Address), order.Port).Serialize(), SocketType.Stream);
        var message = LoadWire.Hello(order.Key, LoadWire.Status);
        return (socket.Send(message) > 0 && socket.Fill(message) > 0 ? ServerStatus.Read(message) : null)
            ?? throw new IOException("no bench server with this key answers there");
    }
}
