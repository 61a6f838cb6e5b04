using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink.Conntrack;

namespace SwarmNet.Perf.DataPlane.Forwarding;

/// <summary>
/// Opens connections to a published port from this process's namespace, answers each in a task's, and prints one row. The server closes
/// first, as in HTTP/1.0. The run ends early after 200 failures.
/// </summary>
/// <param name="settings">
/// The namespaces of the <c>server</c> and of the first entry <c>host</c>; the <c>entries</c>' addresses; the <c>count</c> of connections
/// and their <c>rate</c> a second; the number of <c>clients</c>, whose addresses are in 10.99.0.0/16; and how many other flows <c>fill</c>
/// the host's table beforehand.
/// </param>
internal sealed class ShortConnections(IReadOnlyDictionary<string, string> settings)
{
    private const int Threads = 32, MaxFailures = 200, TimeoutMs = 2500;

    private readonly IPEndPoint[] _entries = [.. settings["entries"].Split(',').Select(IPEndPoint.Parse)];
    private readonly Stopwatch _clock = new();
    private int _begun;
    private int _succeeded;
    private int _failed;
    private int _slow;

    public void Run()
    {
        using var host = NetworkNamespace.Open(settings["host"]);
        using var server = NetworkNamespace.Open(settings["server"]);
        using var flows = ConntrackSocket.Open(host);
        Fill(flows);
        Socket listener = server.CreateSocket(AddressFamily.InterNetwork, SocketType.Stream);
        listener.Bind(new IPEndPoint(IPAddress.Any, 80));
        listener.Listen(4096);
        Start(() => Serve(listener));

        _clock.Start();
        List<long> held = [];
        foreach (Thread client in Start(Ask))
        {
            while (!client.Join(1000))
            {
                held.Add(flows.GetCount() - Number("fill"));
            }
        }

        double seconds = _clock.Elapsed.TotalSeconds, rate = _succeeded / seconds;
        double steady = held.Skip(held.Count * 3 / 4).DefaultIfEmpty().Average(), peak = held.DefaultIfEmpty().Max();
        Console.WriteLine($"| {settings["title"]} | {_succeeded} | {seconds:F0} | {rate:F0} | {_failed} | {_slow} "
            + $"| {steady / rate:F1} | {peak / rate:F1} |");
    }

    private static List<Thread> Start(ThreadStart work)
    {
        List<Thread> threads = [.. Enumerable.Range(0, Threads).Select(_ => new Thread(work) { IsBackground = true })];
        threads.ForEach(static thread => thread.Start());
        return threads;
    }

    private static void Serve(Socket listener)
    {
        byte[] buffer = new byte[sizeof(int)];
        while (true)
        {
            using Socket socket = listener.Accept();
            socket.ReceiveTimeout = TimeoutMs;

            // The client counts a failure.
            int length = socket.Receive(buffer, SocketFlags.None, out _);
            socket.Send(buffer.AsSpan(0, length), SocketFlags.None, out _);
        }
    }

    private int Number(string name) => int.Parse(settings[name], CultureInfo.InvariantCulture);

    private void Fill(ConntrackSocket flows)
    {
        foreach (int[] numbers in Enumerable.Range(1, Number("fill")).Chunk(1000))
        {
            var batch = new ConntrackBatch();
            foreach (int number in numbers)
            {
                var tuple = new ConntrackTuple((byte)ProtocolType.Udp, new IPAddress(number), IPAddress.Parse("192.0.2.1"), 9, 9);
                batch.AddFlow(new ConntrackFlow(tuple, 3600) { Status = ConntrackStatus.SeenReply | ConntrackStatus.Assured });
            }

            flows.Execute(batch);
        }
    }

    private void Ask()
    {
        (int count, int rate, int clients) = (Number("count"), Number("rate"), Number("clients"));
        while (Interlocked.Increment(ref _begun) is var number && number <= count && _failed < MaxFailures)
        {
            if ((1000L * number / rate) - _clock.ElapsedMilliseconds is > 0 and var early)
            {
                Thread.Sleep((int)early);
            }

            long start = _clock.ElapsedMilliseconds;
            bool isAnswered = TryExchange(number, client: 1 + (number % clients));
            Interlocked.Increment(ref isAnswered ? ref _succeeded : ref _failed);
            Interlocked.Add(ref _slow, isAnswered && _clock.ElapsedMilliseconds - start >= 1000 ? 1 : 0);
        }
    }

    private bool TryExchange(int number, int client)
    {
        // With IP_BIND_ADDRESS_NO_PORT, the kernel uses one port for several entries at once, as it does for a proxy.
        const int IPLevel = 0, BindAddressNoPort = 24;
        try
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            (socket.SendTimeout, socket.ReceiveTimeout) = (TimeoutMs, TimeoutMs);
            socket.SetRawSocketOption(IPLevel, BindAddressNoPort, BitConverter.GetBytes(1));
            socket.Bind(new IPEndPoint(new IPAddress([10, 99, (byte)(client >> 8), (byte)client]), 0));
            socket.Connect(_entries[number % _entries.Length]);
            socket.Send(BitConverter.GetBytes(number));
            Span<byte> answer = stackalloc byte[sizeof(int)];
            return socket.Receive(answer) == sizeof(int) && BitConverter.ToInt32(answer) == number && socket.Receive(answer) == 0;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
