using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using Tmds.Linux;

namespace SwarmNet.Perf.DataPlane.Forwarding;

/// <summary>
/// Both ends of a network path, held by one thread. The kernel carries a packet all the way inside the sender's system call, so that
/// thread's processor time covers both stacks and everything between them, without any scheduling.
/// </summary>
internal sealed unsafe class SocketPair : IDisposable
{
    private const int RequestBytes = 100;
    private const int WriteBytes = 32 * 1024;
    private const int Exchanges = 1000;
    private const int Mebibytes = 16;
    private const int Connections = 100;
    private const int MonotonicClock = 1; // CLOCK_MONOTONIC

    private readonly byte[] _buffer = new byte[WriteBytes];
    private readonly NetworkNamespace _client;
    private readonly Socket _listener;
    private readonly byte[] _target;
    private readonly (int Client, int Server) _kept;

    /// <param name="client">Where connections start; stays the caller's.</param>
    /// <param name="server">Where they are accepted.</param>
    /// <param name="address">What the client connects to.</param>
    /// <param name="port">The port of both.</param>
    public SocketPair(NetworkNamespace client, NetworkNamespace server, string address, int port)
    {
        _client = client;
        _listener = server.CreateSocket(AddressFamily.InterNetwork, SocketType.Stream);
        _listener.NoDelay = true;
        _listener.Bind(new IPEndPoint(IPAddress.Any, port));
        _listener.Listen();
        _target = [(byte)LibC.AF_INET, 0, (byte)(port >> 8), (byte)port, .. IPAddress.Parse(address).GetAddressBytes(), .. new byte[8]];
        _kept = client.Run(Connect);
    }

    /// <summary>What <see cref="Measure"/> returns, in its order.</summary>
    public static string[] Loads { get; } = ["request and answer", "1 MiB", "fresh connection"];

    /// <summary>
    /// Whether other threads carry the packets, as WireGuard's do. Elapsed time is then measured, which is the processor time of all of
    /// them if they share one processor and have it to themselves.
    /// </summary>
    public bool HasWorkers { get; init; }

    /// <summary>Microseconds of processor time for each of the <see cref="Loads"/>.</summary>
    public double[] Measure() => _client.Run<double[]>(() =>
    [
        Time(Exchanges, () => Exchange(_kept)),
        Time(Mebibytes * 32, () => Carry(_kept.Client, _kept.Server, WriteBytes)) * 32,
        Time(Connections, () =>
        {
            (int Client, int Server) fresh = Connect();
            Exchange(fresh);
            Close(fresh);
        }),
    ]);

    public void Dispose()
    {
        Close(_kept);
        _listener.Dispose();
    }

    private double Time(int count, Action operation)
    {
        double start = Microseconds();
        for (int i = 0; i < count; i++)
        {
            operation();
        }

        return (Microseconds() - start) / count;
    }

    private double Microseconds()
    {
        timespec time;
        Check(LibCExtras.clock_gettime(HasWorkers ? MonotonicClock : LibCExtras.CLOCK_THREAD_CPUTIME_ID, &time));
        return ((long)time.tv_sec * 1e6) + ((long)time.tv_nsec / 1e3);
    }

    private static int Check(int result) => result >= 0 ? result : throw new IOException($"A system call failed with errno {LibC.errno}.");

    /// <summary>The server closes first, so that TIME_WAIT does not use up the client's ports.</summary>
    private static void Close((int Client, int Server) connection)
    {
        Check(LibC.close(connection.Server));
        Check(LibC.close(connection.Client));
    }

    private (int Client, int Server) Connect()
    {
        int client = Check(LibC.socket(LibC.AF_INET, LibC.SOCK_STREAM, 0)), on = 1;
        Check(LibC.setsockopt(client, LibC.IPPROTO_TCP, LibC.TCP_NODELAY, &on, sizeof(int)));
        fixed (byte* target = _target)
        {
            Check(LibC.connect(client, (sockaddr*)target, _target.Length));
        }

        return (client, Check(LibC.accept((int)_listener.Handle, null, null)));
    }

    private void Exchange((int Client, int Server) connection)
    {
        Carry(connection.Client, connection.Server, RequestBytes);
        Carry(connection.Server, connection.Client, RequestBytes);
    }

    private void Carry(int from, int to, int length)
    {
        fixed (byte* buffer = _buffer)
        {
            for (int missing = Check((int)LibC.write(from, buffer, length)); missing > 0;)
            {
                missing -= Check((int)LibC.read(to, buffer, missing)) is > 0 and int read ? read : throw new EndOfStreamException();
            }
        }
    }
}
