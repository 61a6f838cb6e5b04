using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;

namespace SwarmNet.Cluster.Tests.Isolation;

/// <summary>
/// Asks node1 from two outside clients, over both protocols and families. The host has a port of the routing mesh, one in host mode, one
/// of a standalone container, and a plain server.
/// </summary>
internal sealed class PortSurvey(LabHarness lab) : IDisposable
{
    public const int Plain = 8083;
    public const string Friend = "10.77.0.77", Friend6 = "fd77::77", Served = "served";

    private static readonly int[] s_published = [8080, 8081, 8082];

    private readonly NetworkNamespace _outside = NetworkNamespace.Open(Path.Combine(lab.Folder, "switch.netns"));
    private readonly List<Socket> _servers = [];
    private List<Question> _questions = [];

    /// <summary>Publishes the ports, and waits until they answer while the host has no firewall.</summary>
    public async Task DeployAsync()
    {
        (await lab.OnAsync("outside", "sh", "-ec", $"""
            link=$(ip -o address show to 10.77.0.1 | cut -d' ' -f2)
            ip address add {Friend}/24 dev $link; ip address add {Friend6}/64 dev $link nodad
            """)).Ok();
        string[] task = ["--stop-signal", "KILL", "busybox", "sleep", "1d"];
        await lab.ServeAsync("node1", "mesh", "1/1", ["-p", "8080:80", "-p", "8080:80/udp", .. task]);
        const string HostMode = "mode=host,published=8081,target=80";
        await lab.ServeAsync("node1", "direct", "1/1", ["-p", HostMode, "-p", $"{HostMode},protocol=udp", .. task]);
        (await lab.SwarmAsync("node1", ["run", "-d", "-p", "8082:80", "-p", "8082:80/udp", .. task])).Ok();
        foreach (var id in (await lab.SwarmAsync("node1", "ps", "-q")).Ok().Lines)
        {
            var pid = (await lab.SwarmAsync("node1", "inspect", "--format", "{{.State.Pid}}", id)).Ok().Text;
            Serve($"/proc/{lab.DaemonPid("node1")}/root/proc/{pid}/ns/net", 80);
        }

        Serve($"/proc/{lab.DaemonPid("node1")}/ns/net", Plain);

        // Only the mesh has UDP over IPv6.
        _questions =
        [
            .. from client in (string[])["10.77.0.1", Friend, "fd77::1", Friend6]
               from type in (SocketType[])[SocketType.Stream, SocketType.Dgram]
               from port in s_published.Append(Plain)
               where port is 8080 or Plain || type == SocketType.Stream || !client.Contains(':', StringComparison.Ordinal)
               select new Question(IPAddress.Parse(client), type, port),
        ];
        await LabHarness.UntilAsync(async () => (await AskAllAsync()).Values.All(answer => answer == Served), "every port answers");
    }

    /// <summary>What each client gets from the plain server, and the questions to published ports that get something else.</summary>
    public async Task<(string Plain, List<string> Differences)> CompareAsync()
    {
        var answers = await AskAllAsync();
        var plain = answers.Where(one => one.Key.Port == Plain).GroupBy(one => $"{one.Key.Client}" is Friend or Friend6, one => one.Value)
            .OrderBy(group => group.Key).Select(group => string.Join('+', group.Distinct().Order(StringComparer.Ordinal)));
        var differences = answers.Where(one => one.Value != answers[one.Key with { Port = Plain }])
            .Select(one => $"{one.Key}: {one.Value}");
        return (string.Join(' ', plain), [.. differences]);
    }

    /// <summary>One new TCP connection from the first client.</summary>
    public Task<string> AskAsync(int port) => AskAsync(new Question(IPAddress.Parse("10.77.0.1"), SocketType.Stream, port));

    public void Dispose()
    {
        _servers.ForEach(server => server.Dispose());
        _outside.Dispose();
    }

    private async Task<Dictionary<Question, string>> AskAllAsync() =>
        _questions.Zip(await Task.WhenAll(_questions.Select(AskAsync))).ToDictionary();

    private async Task<string> AskAsync(Question question)
    {
        using var client = _outside.Run(() => new Socket(question.Client.AddressFamily, question.Type, ProtocolType.Unspecified));

        // On a virtual link, TCP notices an ICMP error only when it repeats its SYN after a second.
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        try
        {
            client.Bind(new IPEndPoint(question.Client, 0));
            var host = IPAddress.Parse(question.Client.AddressFamily == AddressFamily.InterNetwork ? "10.77.0.11" : "fd77::11");
            await client.ConnectAsync(host, question.Port, timeout.Token);
            await client.SendAsync(new byte[question.Type == SocketType.Dgram ? 1 : 0], timeout.Token);
            return await client.ReceiveAsync(new byte[10], timeout.Token) > 0 ? Served : "closed";
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return e is SocketException ? "refused" : "silent";
        }
    }

    private void Serve(string namespacePath, int port)
    {
        using var place = NetworkNamespace.Open(namespacePath);
        foreach (var (type, protocol) in new[] { (SocketType.Stream, ProtocolType.Tcp), (SocketType.Dgram, ProtocolType.Udp) })
        {
            _servers.Add(ReachSurvey.Serve(place, type, protocol, port, [1]));
        }
    }

    private sealed record Question(IPAddress Client, SocketType Type, int Port);
}
