using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Gossip;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Acceleration;
using SwarmNet.Overlay.Networks;

/// <summary>
/// Owns a host's part of the network. All of it is kernel state that works on without this process, which the next one adopts.
/// </summary>
internal static class Agent
{
    public static IPv4Prefix Subnet { get; } = IPv4Prefix.Parse("10.90.0.0/16");

    public static string SocketOf(string folder) => Path.Combine(folder, "agent.sock");

    public static async Task RunAsync(string folder, IPAddress host, IPv4Prefix prefix, string[] seeds)
    {
        Directory.CreateDirectory(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        using var onlyAgent = File.Open(Path.Combine(folder, "lock"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);

        using var fastPath = FastPath.WhyNot is null ? FastPath.Open(new() { LocalVtep = host }) : null;
        using var overlay = OverlayNetwork.Open(new()
        {
            Id = "cni",
            Vni = 4097,
            Subnet = Subnet,
            Gateway = Subnet.First,
            LocalVtep = host,
            Mtu = MtuOf(host) - OverlayNetworkOptions.Overhead(host.AddressFamily),
            NamespacePath = Path.Combine(folder, "overlay"),
        });
        overlay.UseFastPath(fastPath);
        using var containers = new Containers(Path.Combine(folder, "containers.json"), overlay, prefix);
        var hosts = new Hosts(Path.Combine(folder, "hosts.json"), overlay, prefix);

        // A host announces its prefix once, so starting a container needs no word to the others.
        // The hosts' network must be trusted: neither gossip nor VXLAN has a key here.
        await using var gossip = GossipNode.Start(
            new() { Name = $"{host}", BindAddress = host, Meta = Encoding.UTF8.GetBytes($"{prefix}"), Keyring = Keyring.Empty });
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        File.Delete(SocketOf(folder));
        listener.Bind(new UnixDomainSocketEndPoint(SocketOf(folder)));
        listener.Listen();
        Console.WriteLine(fastPath is null ? $"Ready, without the fast path: {FastPath.WhyNot}." : "Ready, with the fast path.");

        await await Task.WhenAny(ServeAsync(listener, containers), hosts.FollowAsync(gossip, seeds), RepairAsync(), gossip.Completion);

        async Task RepairAsync()
        {
            while (true)
            {
                await Task.Delay(TimeSpan.FromSeconds(10));
                foreach (var repair in overlay.Repair().Concat(fastPath?.Repair() ?? []).Concat(containers.Repair()))
                {
                    Console.WriteLine($"Repaired: {repair}");
                }
            }
        }
    }

    /// <summary>Replaces a file in one step. Its folder need not outlive a reboot, which ends the namespaces too.</summary>
    public static void Save<T>(string path, T state)
    {
        File.WriteAllText($"{path}.new", JsonSerializer.Serialize(state));
        File.Move($"{path}.new", path, overwrite: true);
    }

    public static T Load<T>(string path)
        where T : new() => File.Exists(path) ? JsonSerializer.Deserialize<T>(File.ReadAllText(path))! : new();

    private static async Task ServeAsync(Socket listener, Containers containers)
    {
        while (true)
        {
            await using var plugin = new NetworkStream(await listener.AcceptAsync(), ownsSocket: true);
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(10));
            JsonObject result;
            try
            {
                result = containers.Handle((await JsonSerializer.DeserializeAsync<Request>(plugin, cancellationToken: timeout.Token))!);
            }
            catch (Exception error)
            {
                // One container's failure is the runtime's to report, and must not end the agent.
                result = (error as CniException ?? new CniException(100, error.Message)).ToJson();
            }

            // A plugin that was killed meanwhile is followed by a DEL.
            await plugin.WriteAsync(Encoding.UTF8.GetBytes(result.ToJsonString())).AsTask()
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static int MtuOf(IPAddress host)
    {
        using var links = Rtnetlink.Open();
        return links.GetAddresses().FirstOrDefault(entry => entry.Address.Equals(host)) is { } own
            ? links.FindLink(own.Link)!.Mtu
            : throw new ArgumentException($"{host} is no address of this host.");
    }
}
