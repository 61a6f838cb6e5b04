using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using SwarmNet.Agent.Network;
using SwarmNet.Agent.Tasks;
using SwarmNet.Engine.Networks;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>
/// Tries what a task needs, from a sandbox that the node's network makes as it does for any task. VIPs are tried from the sandboxes of
/// their own services, because only the managers give out overlay addresses.
/// </summary>
internal static class TaskProbe
{
    /// <summary>Of mesh ports, of VIPs, and of the tasks behind one.</summary>
    private const int MaxTargets = 8;

    // Tasks rarely listen on it (RFC 863), so their kernel answers, and their program sees nothing.
    private const int DiscardPort = 9;
    private const int DnsPort = 53;

    public static async Task<TaskOutcomes> RunAsync(NodeNetwork network, IEnumerable<string> managers, CancellationToken cancellationToken)
    {
        var id = "doctor" + RandomNumberGenerator.GetHexString(16, lowercase: true);
        var task = new SwarmTask { Id = id, Annotations = new() { Name = id }, Spec = new() { Container = new() } };
        try
        {
            var targets = await network.ListProbeTargetsAsync(cancellationToken);
            task.Endpoint = targets.PublishesEverywhere
                ? new() { Ports = { new PortConfig { TargetPort = DiscardPort, PublishMode = PublishMode.Host } } }
                : null;
            return await ProbeAsync(network, await network.CreateSandboxAsync(task, id, cancellationToken), targets, managers);
        }
        catch (Exception e) when (e is TaskException or IOException or SocketException)
        {
            return new TaskOutcomes { SetupError = e.Message };
        }
        finally
        {
            await network.RemoveSandboxAsync(id, CancellationToken.None);
        }
    }

    private static async Task<TaskOutcomes> ProbeAsync(
        NodeNetwork network, TaskSandbox sandbox, ProbeTargets targets, IEnumerable<string> managers)
    {
        using var inside = NetworkNamespace.Open(sandbox.NamespacePath);
        using var host = NetworkNamespace.OpenCurrent();
        using var server = inside.CreateSocket(AddressFamily.InterNetwork, SocketType.Stream);
        server.Bind(new IPEndPoint(IPAddress.Any, DiscardPort));
        server.Listen();
        var gateway = sandbox.HostAddress!;
        var resolver = ProbeSockets.AskAsync(inside, new IPEndPoint(ContainerResolver.Address, DnsPort));
        var hostDns = Task.WhenAll(targets.Servers.Select(one => ProbeSockets.AskAsync(host, one)));
        var hostPort = sandbox.Ports is { Ports: [var port] } ? AcceptsAsync(inside, new(gateway, (int)port.PublishedPort)) : null;
        var egress = EgressAsync(inside, host, Neighbours(targets.Servers, managers));
        var mesh = FailuresAsync(network, targets, all => all.MeshPorts, one => one.Port, one => MeshAsync(inside, gateway, one));
        var vips = FailuresAsync(network, targets, all => all.Vips, one => one.Vip, VipAsync);
        await Task.WhenAll(resolver, hostDns, hostPort ?? Task.CompletedTask, egress, mesh, vips);
        var (hasEgress, reachable) = await egress;
        bool? hasHostPort = hostPort is null ? null : await hostPort;
        return new TaskOutcomes
        {
            // A firewall may rightly keep tasks from the host itself, so whatever has passed the gateway counts.
            Gateway = hasEgress == true || hasHostPort == true || await ProbeSockets.AnswersAsync(inside, new(gateway, DiscardPort))
                ? true
                : hasEgress ?? hasHostPort,
            HostPort = hasHostPort,
            Egress = hasEgress,
            EgressTargets = reachable,
            NotForwarding = NotForwarding(host),
            Resolver = await resolver,
            HostDns = targets.Servers.Count == 0 ? null : (await hostDns).Max(),
            Servers = [.. targets.Servers.Select(one => $"{one.Address}")],
            MeshFailures = await mesh,
            VipFailures = await vips,
        };
    }

    private static async Task<bool> AcceptsAsync(NetworkNamespace inside, IPEndPoint target) =>
        await ProbeSockets.ConnectAsync(inside, target) == SocketError.Success
        || await ProbeSockets.ConnectAsync(inside, target) == SocketError.Success;

    /// <summary>Other hosts that this one is configured to use. Of IPv6 only where IPv4 has no default route, as for tasks.</summary>
    private static List<IPEndPoint> Neighbours(IEnumerable<IPEndPoint> servers, IEnumerable<string> managers)
    {
        using var links = Rtnetlink.Open();
        var own = links.GetAddresses().Select(entry => entry.Address).ToHashSet();
        var defaults = links.GetRoutes(0).Where(route => route.Destination.PrefixLength == 0).ToList();
        var hasIPv4 = defaults.Count == 0
            || defaults.Exists(route => route.Destination.BaseAddress.AddressFamily == AddressFamily.InterNetwork);
        return
        [
            .. servers.Concat(defaults.Select(route => route.Gateway).OfType<IPAddress>().Select(router => new IPEndPoint(router, DnsPort)))
                .Concat(managers.Select(text => IPEndPoint.TryParse(text, out var manager) ? manager : null).OfType<IPEndPoint>())
                .Where(target => !IPAddress.IsLoopback(target.Address) && !target.Address.IsIPv6LinkLocal && !own.Contains(target.Address))
                .Where(target => !hasIPv4 || target.AddressFamily == AddressFamily.InterNetwork).Distinct().Take(MaxTargets),
        ];
    }

    private static async Task<(bool? Works, List<string> Targets)> EgressAsync(
        NetworkNamespace inside, NetworkNamespace host, List<IPEndPoint> candidates)
    {
        var tries = await Task.WhenAll(candidates.Select(async target => (
            Target: $"{target.Address}",
            Works: !await ProbeSockets.AnswersAsync(host, target) ? (bool?)null
                : await ProbeSockets.AnswersAsync(inside, target) || await ProbeSockets.AnswersAsync(inside, target))));
        return (tries.Max(one => one.Works), [.. tries.Where(one => one.Works is not null).Select(one => one.Target).Distinct()]);
    }

    /// <summary>A target must fail twice, and is listed anew in between: a task may just have ended.</summary>
    private static async Task<List<string>?> FailuresAsync<T>(
        NodeNetwork network, ProbeTargets targets, Func<ProbeTargets, IReadOnlyList<T>> list, Func<T, object> key,
        Func<T, Task<string?>> probe)
    {
        T[] some = [.. list(targets)];
        Random.Shared.Shuffle(some);
        var first = await Task.WhenAll(some.Take(MaxTargets).Select(async target => await probe(target) is null ? null : key(target)));
        if (first.All(failed => failed is null))
        {
            return first.Length == 0 ? null : [];
        }

        var again = list(await network.ListProbeTargetsAsync(CancellationToken.None)).Where(target => first.Contains(key(target)));
        return [.. (await Task.WhenAll(again.Select(probe))).OfType<string>().Order(StringComparer.Ordinal)];
    }

    private static async Task<string?> MeshAsync(NetworkNamespace inside, IPAddress gateway, MeshTarget target) =>
        await AllAnswerAsync(inside, new IPEndPoint(gateway, target.Port), target.Tasks)
            ? null : $"port {target.Port}/tcp of {target.Owner}";

    private static async Task<string?> VipAsync(VipTarget target)
    {
        try
        {
            using var inside = NetworkNamespace.Open(target.NamespacePath);
            var tasks = target.Tasks.Take(MaxTargets).ToList();
            var direct = Task.WhenAll(tasks.Select(address => ProbeSockets.AnswersAsync(inside, new IPEndPoint(address, DiscardPort))));
            var isBalanced = await AllAnswerAsync(inside, new IPEndPoint(target.Vip, DiscardPort), tasks.Count);
            var silent = tasks.Zip(await direct).Where(task => !task.Second).Select(task => $"{task.First}").ToList();
            return silent.Count > 0 ? $"the VIP of {target.Service} stop on the way to its task at {Wording.Names(silent)}"
                : isBalanced ? null
                : $"the VIP of {target.Service} stop in the load balancer: its tasks answer at their own addresses";
        }
        catch (LinuxException)
        {
            // The task has ended.
            return null;
        }
    }

    /// <summary>Twice as many connections as there are tasks, so that each is likely to have its turn.</summary>
    private static async Task<bool> AllAnswerAsync(NetworkNamespace inside, IPEndPoint target, int tasks) =>
        !(await Task.WhenAll(Enumerable.Range(0, 2 * Math.Min(tasks, MaxTargets)).Select(_ => ProbeSockets.AnswersAsync(inside, target))))
        .Contains(false);

    private static List<string> NotForwarding(NetworkNamespace host)
    {
        using var links = Rtnetlink.Open();
        var routed = links.GetRoutes().Where(route => route.Gateway is not null || route.Destination.PrefixLength == 0)
            .Select(route => route.Link).ToHashSet();
        return
        [
            .. links.GetLinks().Where(link => routed.Contains(link.Index)
                && host.TryGetSysctl($"net/ipv4/conf/{link.Name}/forwarding") == "0")
                .Select(link => link.Name),
        ];
    }
}
