using SwarmNet.Linux;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Balancing.Sockets;

namespace SwarmNet.Perf.Growth.Subjects;

/// <summary>Virtual addresses in one namespace, by each kind of balancer that this kernel has. The change is another backend in the place of one.</summary>
internal static class Services
{
    private const int Backends = 4;

    public static Subject Subject { get; } = new("services", "Services of four backends in a balancer", "a repair pass", Enum.GetValues<BalancerKind>().Where(Works)
        .Select(static kind => new Workload(NameOf(kind), trial => Run(kind, trial))));

    private static string NameOf(BalancerKind kind) => kind == BalancerKind.NfTables ? "nf_tables" : kind.ToString().ToUpperInvariant();

    private static bool Works(BalancerKind kind)
    {
        using NetworkNamespace ns = NetworkNamespace.CreateUnpinned();
        string? obstacle = ServiceBalancer.FindObstacle(ns, kind);
        if (obstacle is not null)
        {
            Console.Error.WriteLine($"{NameOf(kind)} is left out: {obstacle}");
        }

        return obstacle is null;
    }

    private static Task Run(BalancerKind kind, Trial trial)
    {
        using NetworkNamespace ns = NetworkNamespace.CreateUnpinned();
        using SocketHooks? hooks = kind == BalancerKind.Bpf ? SocketHooks.Open(capacity: Math.Max(SocketHooks.DefaultCapacity, 3 * Backends * trial.Count)) : null;
        using IServiceBalancer balancer = ServiceBalancer.Open(ns, kind, hooks);
        try
        {
            VirtualService[] services = [.. Enumerable.Range(0, trial.Count).Select(static number => Service(number, 0))];
            int middle = trial.Count / 2, version = 0;
            trial.Load(() => Trial.Check(balancer.SetServices(services) >= trial.Count));
            trial.Change(
                () =>
                {
                    services[middle] = Service(middle, ++version);
                    Trial.Check(balancer.SetServices(services) > 0);
                },
                way: Trial.WholeList);
            if (balancer is SocketBalancer sockets)
            {
                trial.Change(() => Trial.Check(sockets.SetService(Service(middle, ++version)) > 0), way: Trial.ChangeAlone);
            }

            trial.Review(() => Trial.Check(balancer.Repair().Count == 0));
        }
        finally
        {
            balancer.Delete(); // now, and not beside the next measurement
        }

        return Task.CompletedTask;
    }

    private static VirtualService Service(int number, int version) => new(
        Trial.Address(1 + number),
        [.. Enumerable.Range(0, Backends).Select(i => new Backend(Trial.Address(i == 0 && version > 0 ? (2 << 20) + version : (1 << 20) + (number * Backends) + i)))]);
}
