// A swarm's network in one file. Each host runs this as root, for one task of one service:
//
//   host1# mini-swarm /run/mini 192.168.0.1 10.0.1.11 web 10.0.1.100 192.168.0.2
//   host2# mini-swarm /run/mini 192.168.0.2 10.0.1.12 web 10.0.1.100 192.168.0.1
//   both#  nsenter --net=/run/mini/task busybox httpd -h /var/www
//   host1# nsenter --net=/run/mini/task sh -c 'curl $(dig +short @127.0.0.11 web.swarm)'
//
// The tunnel and the load balancer are kernel state, so they work on after kill -9, and the next start adopts them. DNS pauses meanwhile.
// Other hosts drop the task when gossip declares its host dead, and take it back when the host returns. Nothing here is encrypted.
using System.Net;
using System.Runtime.Versioning;
using System.Text;
using SwarmNet.Dns;
using SwarmNet.Dns.Linux;
using SwarmNet.Gossip;
using SwarmNet.Linux;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Networks;

[assembly: SupportedOSPlatform("linux")]

const string Network = "demo", Table = "tasks";
if (args is not [var folder, var hostText, var addressText, var service, var vipText, .. var seeds]
    || Endpoint.Parse($"{hostText} {addressText} {service} {vipText}") is not { } own)
{
    Console.Error.WriteLine("usage: mini-swarm FOLDER HOST-IP TASK-IP SERVICE VIP [SEED...]   (TASK-IP and VIP in 10.0.1.0/24)");
    return 2;
}

// The overlay: a bridge and a VXLAN device, and a namespace for the task. Each call adopts what an earlier run left.
using var task = NetworkNamespace.OpenOrCreate(Path.Combine(folder, "task"));
using var overlay = OverlayNetwork.Open(new()
{
    Id = Network,
    Vni = 4097,
    Subnet = IPv4Prefix.Parse("10.0.1.0/24"),
    Gateway = IPAddress.Parse("10.0.1.1"),
    LocalVtep = own.Host,
    NamespacePath = Path.Combine(folder, "overlay"),
});
overlay.AttachEndpoint(task, "eth0", own.Address);

// VIPs are balanced, and names are resolved, inside the task's own namespace.
using var balancer = ServiceBalancer.Open(task);
var names = new DnsZone("swarm");
await using var dns = NamespaceDnsServer.Start();

// Each host announces its task in a table that gossip shares.
await using var gossip = NetworkDb.Start(new() { Name = hostText, BindAddress = own.Host, Keyring = Keyring.Empty });
using var changes = gossip.Subscribe();
gossip.JoinNetwork(Network);
gossip.CreateEntry(Network, Table, addressText, Encoding.UTF8.GetBytes(own.ToString()));
try
{
    // Acting on a table that is still empty would cut the traffic that survived a restart.
    await gossip.Node.JoinAsync(seeds);
    while (!gossip.IsSynced(Network))
    {
        await Task.Delay(50);
    }
}
catch (GossipException error)
{
    Console.Error.WriteLine($"Starting alone: {error.Message}");
}

using var resolver = dns.Listen(task, IPEndPoint.Parse("127.0.0.11:53"), names);
Reconcile();
await foreach (var _ in changes.Reader.ReadAllAsync())
{
    Reconcile();
}

return 0;

// An event only says to look again. Each part gets the whole desired state, and changes what differs.
void Reconcile()
{
    var tasks = gossip.Entries(Network, Table).Select(entry => Endpoint.Parse(Encoding.UTF8.GetString(entry.Value.Span)))
        .OfType<Endpoint>().ToList();
    overlay.SetPeers([.. tasks.Select(one => new OverlayPeer(one.Address, one.Host))]);
    balancer.SetServices([.. tasks.GroupBy(one => one.Vip)
        .Select(same => new VirtualService(same.Key, [.. same.Select(one => new Backend(one.Address))]))]);
    names.Replace(tasks.SelectMany(one => new[]
    {
        DnsRecord.Address($"{one.Service}.swarm", one.Vip, ttl: 5),
        DnsRecord.Address($"tasks.{one.Service}.swarm", one.Address, ttl: 5),
    }));
    Console.WriteLine($"tasks: {string.Join(' ', tasks.Select(one => one.Address.ToString()).Order())}");
}

/// <summary>A task's entry in the table.</summary>
internal sealed record Endpoint(IPAddress Host, IPAddress Address, string Service, IPAddress Vip)
{
    public static Endpoint? Parse(string text) => text.Split(' ') is [var host, var address, var service, var vip]
        && IPAddress.TryParse(host, out var hostIp) && IPAddress.TryParse(address, out var taskIp) && IPAddress.TryParse(vip, out var vipIp)
        && DnsName.TryParse($"tasks.{service}.swarm", out _)
            ? new(hostIp, taskIp, service, vipIp)
            : null;

    public override string ToString() => $"{Host} {Address} {Service} {Vip}";
}
