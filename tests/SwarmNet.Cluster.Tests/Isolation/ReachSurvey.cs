using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Cluster.Tests.Isolation;

/// <summary>
/// Finds out who reaches what on one host. It listens in every target's namespace, and asks every address of every target, and the
/// host's published ports, from every client's namespace.
/// </summary>
/// <param name="hostPid">A process of the host, through which its files are seen.</param>
/// <param name="socket">The host's Engine API.</param>
internal sealed class ReachSurvey(int hostPid, string socket) : IDisposable
{
    /// <summary>Gives the host two more cards: to a LAN with a router to the outside, and to a private network.</summary>
    public const string Neighbours = """
        link() {
            ip netns add $1
            ip link add $2 type veth peer name eth0 netns $1
            ip address add $3.1/24 dev $2; ip address add $4::1/64 dev $2 nodad; ip link set $2 up
            ip -n $1 address add $3.2/24 dev eth0; ip -n $1 address add $4::2/64 dev eth0 nodad; ip -n $1 link set eth0 up
            ip -n $1 route add default via $3.1; ip -n $1 route add ::/0 via $4::1
        }
        link neighbour eth7 192.0.2 fd07
        link private eth8 198.51.100 fd08
        link outside eth9 203.0.113 fd09
        ip -n outside route del default; ip -n outside route del ::/0
        """;

    /// <summary>Published for all, on 127.0.0.1, for the neighbour alone, in host mode, and not at all.</summary>
    private static readonly int[] s_ports = [1000, 1001, 1002, 1003, 1009];

    private static readonly int[] s_published = [8000, 8001, 8002, 8003, 8004, 8005, 8010, 8020];

    private readonly Dictionary<string, NetworkNamespace> _places = [];
    private readonly List<Socket> _servers = [];

    /// <summary>Returns lines such as <c>blog_web > shop_db 1000/tcp</c>.</summary>
    public async Task<SortedSet<string>> RunAsync()
    {
        await FindPlacesAsync();
        foreach (var (name, place) in _places.Where(one => one.Key is not ("host" or "outside" or "neighbour")))
        {
            Array.ForEach(s_ports, port => Serve(name, place, port));
        }

        var endpoints = _places.SelectMany(one => AddressesOf(one.Value).Concat(one.Key == "host" ? [IPAddress.Loopback] : [])
            .SelectMany(address => one.Key == "host" ? s_published : s_ports, (address, port) => new IPEndPoint(address, port))).ToList();
        ConcurrentBag<string> reached = [];
        foreach (var (client, place) in _places)
        {
            await Task.WhenAll(
                from endpoint in endpoints
                from type in (SocketType[])[SocketType.Stream, SocketType.Dgram]
                select AskAsync(client, place, type, endpoint, reached));
        }

        return new(reached, StringComparer.Ordinal);
    }

    /// <summary>Answers every client of both families, until the socket is disposed.</summary>
    public static Socket Serve(NetworkNamespace place, SocketType type, ProtocolType protocol, int port, byte[] answer)
    {
        var server = place.Run(() => new Socket(type, protocol));
        server.Bind(new IPEndPoint(IPAddress.IPv6Any, port));
        if (type == SocketType.Stream)
        {
            server.Listen();
        }

        _ = AnswerAsync(server, answer);
        return server;
    }

    public void Dispose()
    {
        _servers.ForEach(server => server.Dispose());
        _places.Values.ToList().ForEach(place => place.Dispose());
    }

    private static List<IPAddress> AddressesOf(NetworkNamespace place)
    {
        using var links = Rtnetlink.Open(place);
        var addresses = links.GetAddresses().Select(entry => entry.Address).Distinct();
        return [.. addresses.Where(one => !IPAddress.IsLoopback(one) && !one.IsIPv6LinkLocal)];
    }

    private static async Task AskAsync(string client, NetworkNamespace from, SocketType type, IPEndPoint to, ConcurrentBag<string> reached)
    {
        using var asking = from.Run(() => new Socket(to.AddressFamily, type, ProtocolType.Unspecified));
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(1.5));
        try
        {
            var answer = new byte[100];
            await asking.ConnectAsync(to, timeout.Token);
            await asking.SendAsync(answer.AsMemory(0, type == SocketType.Dgram ? 1 : 0), timeout.Token);
            var server = Encoding.ASCII.GetString(answer, 0, await asking.ReceiveAsync(answer, timeout.Token));
            if (server.Length > 0 && !server.StartsWith($"{client} ", StringComparison.Ordinal))
            {
                reached.Add($"{client} > {server}");
            }
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            // It is closed.
        }
    }

    private static async Task AnswerAsync(Socket server, byte[] answer)
    {
        try
        {
            while (server.SocketType == SocketType.Stream)
            {
                using var client = await server.AcceptAsync();
                await client.SendAsync(answer);
            }

            while (true)
            {
                var request = await server.ReceiveFromAsync(new byte[1], new IPEndPoint(IPAddress.IPv6Any, 0));
                await server.SendToAsync(answer, request.RemoteEndPoint);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The survey is over.
        }
    }

    private async Task FindPlacesAsync()
    {
        var root = $"/proc/{hostPid}/root";
        _places["host"] = NetworkNamespace.Open($"/proc/{hostPid}/ns/net");
        foreach (var name in (string[])["outside", "neighbour", "private"])
        {
            _places[name] = NetworkNamespace.Open($"{root}/run/netns/{name}");
        }

        string[] docker = ["-H", $"unix://{socket}"];
        var ids = (await CommandResult.RunAsync("docker", [.. docker, "ps", "-q"])).Ok().Lines;
        var format = "{{index .Config.Labels \"place\"}} {{.State.Pid}}";
        foreach (var line in (await CommandResult.RunAsync("docker", [.. docker, "inspect", "-f", format, .. ids])).Ok().Lines)
        {
            _places[line.Split(' ')[0]] = NetworkNamespace.Open($"{root}/proc/{line.Split(' ')[1]}/ns/net");
        }
    }

    private void Serve(string name, NetworkNamespace place, int port)
    {
        foreach (var (type, protocol) in new[] { (SocketType.Stream, ProtocolType.Tcp), (SocketType.Dgram, ProtocolType.Udp) })
        {
            _servers.Add(Serve(place, type, protocol, port, Encoding.ASCII.GetBytes($"{name} {port}/{protocol}".ToLowerInvariant())));
        }
    }
}
