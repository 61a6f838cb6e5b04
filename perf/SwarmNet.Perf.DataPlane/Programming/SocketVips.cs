using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Balancing.Sockets;

namespace SwarmNet.Perf.DataPlane.Programming;

/// <summary>The balancer by BPF: 10,000 services with 4 backends each beside the one by nf_tables, changes of one of them, and what other processes pay for the programs.</summary>
internal sealed class SocketVips : IMeasurement
{
    private static readonly int Count = Smoke.Or(10_000, 10);
    private static readonly int Changes = Smoke.Or(201, 3);
    private static readonly int Tasks = Smoke.Or(20, 2);

    public string Words => "programming vips bpf";

    public IEnumerable<Row> Run()
    {
        using var lab = new Lab();
        yield return Strangers(lab.Add("stranger"));

        SocketHooks hooks = lab.Own(SocketHooks.Open());
        VirtualService[] services = [.. Enumerable.Range(0, Count).Select(static i => Service(i, 0))];
        int made = 0;
        yield return Paired.Run("10,000 services × 4 backends, by BPF", "ms", 1, lowerIsBetter: true, "by nf_tables", 3, () => Load(hooks), () => Load(null));

        SocketBalancer balancer = lab.Own(SocketBalancer.Open(hooks, "shared"));
        for (int task = 0; task < Tasks; task++)
        {
            balancer.AddClient(lab.Add($"task{task}"));
        }

        balancer.SetServices(services);
        GC.Collect();
        int version = 0;
        yield return Change("one service changed beside 10,000, seen by 20 tasks", static _ => { }, i => balancer.SetService(services[i]));
        yield return Change("the same, found in the list of all", static _ => { }, _ => balancer.SetServices(services));
        yield return Change("the same, when the backend that goes had TCP connections", Use, i => balancer.SetService(services[i]));

        double Load(SocketHooks? by)
        {
            using IServiceBalancer fresh = ServiceBalancer.Open(lab.Add($"n{made++}"), hooks: by);
            double time = Paired.Milliseconds(() => fresh.SetServices(services));
            fresh.Delete();
            return time;
        }

        // Every backend is chosen once; that there is no way to it does not matter.
        void Use(VirtualService service)
        {
            foreach (Backend _ in service.Backends)
            {
                using Socket socket = lab["task0"].CreateSocket(AddressFamily.InterNetwork, SocketType.Stream);
                try
                {
                    socket.Connect(service.Vip, 80);
                }
                catch (SocketException e) when (e.SocketErrorCode == SocketError.NetworkUnreachable)
                {
                }
            }
        }

        Row Change(string title, Action<VirtualService> before, Func<int, int> apply)
        {
            version++;
            double median = Paired.Median([.. Enumerable.Range(0, Changes).Select(n =>
            {
                int i = n * 37 % Count, changed = 0;
                before(services[i]);
                services[i] = Service(i, version);
                double time = Paired.Milliseconds(() => changed = apply(i));
                return changed > 0 ? time : throw new InvalidOperationException("the balancer did not see the change");
            })]);
            return new Row(title, median, null, "ms", 0.1, LowerIsBetter: true);
        }
    }

    /// <summary>Versions differ in their first backend.</summary>
    private static VirtualService Service(int i, int version) => new(
        new IPAddress([10, 1, (byte)(i >> 8), (byte)i]),
        [.. new[] { 10 + version, 3, 4, 5 }.Select(backend => new Backend(new IPAddress([10, (byte)backend, (byte)(i >> 8), (byte)i])))]);

    /// <summary>A datagram to itself passes two programs, and little else: the worst case.</summary>
    private static Row Strangers(NetworkNamespace ns)
    {
        using Socket socket = ns.CreateSocket(AddressFamily.InterNetwork, SocketType.Dgram);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        SocketAddress address = socket.LocalEndPoint!.Serialize();
        byte[] buffer = new byte[1];
        return Paired.Run("other processes: a datagram sent and received on loopback", "µs", 1, lowerIsBetter: true, "without the programs", 15, WithPrograms, Exchange);

        double WithPrograms()
        {
            using SocketHooks hooks = SocketHooks.Open(capacity: 2);
            return Exchange();
        }

        double Exchange()
        {
            const int Batch = 1000;
            return Paired.Median([.. Enumerable.Range(0, Smoke.Or(30, 1)).Select(_ => Paired.Milliseconds(() =>
            {
                for (int i = 0; i < Batch; i++)
                {
                    socket.SendTo(buffer, SocketFlags.None, address);
                    socket.ReceiveFrom(buffer, SocketFlags.None, address);
                }
            }))]);
        }
    }
}
