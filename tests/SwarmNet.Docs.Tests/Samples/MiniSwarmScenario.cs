using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Docs.Tests;

/// <summary>Uses <c>docs/samples/mini-swarm</c> on two hosts, which are network namespaces with a cable between them.</summary>
internal static class MiniSwarmScenario
{
    private const string Both = "tasks: 10.0.1.11 10.0.1.12";

    public static async Task RunAsync(string assembly, CancellationToken cancellationToken)
    {
        Assert.That(File.ReadLines(Path.Combine(Package.Repository, "docs/samples/mini-swarm/Program.cs")).Count(), Is.LessThan(150));
        string folder = Directory.CreateTempSubdirectory("swarmnet-mini-").FullName;
        try
        {
            ConnectHosts(folder);
            await PlayAsync(assembly, folder, cancellationToken);
        }
        finally
        {
            MountTable.UnmountBelow(folder);
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task PlayAsync(string assembly, string folder, CancellationToken cancellationToken)
    {
        using RunningSample one = Start(1), two = Start(2);
        await Task.WhenAll(one.UntilAsync(Both, cancellationToken), two.UntilAsync(Both, cancellationToken));
        using NetworkNamespace client = NetworkNamespace.Open($"{folder}/1/task"), remote = NetworkNamespace.Open($"{folder}/2/task");
        using Socket near = Listen(client), far = Listen(remote);
        Assert.That(await ReachedAsync(), Is.EqualTo((true, true)), "the VIP leads to both tasks");

        one.Kill();
        two.Kill();
        Assert.That(await ReachedAsync(), Is.EqualTo((true, true)), "also while no program runs");

        using RunningSample oneAgain = Start(1), twoAgain = Start(2);
        await Task.WhenAll(oneAgain.UntilAsync(Both, cancellationToken), twoAgain.UntilAsync(Both, cancellationToken));
        Assert.That(await ReachedAsync(), Is.EqualTo((true, true)), "the same namespaces were adopted");
        Assert.That(Dig("web.swarm"), Is.EqualTo("10.0.1.100\n"));

        twoAgain.Kill();
        while (Dig("tasks.web.swarm") != "10.0.1.11\n")
        {
            await oneAgain.UntilAsync("tasks: 10.0.1.11", cancellationToken);
        }

        Assert.That(await ReachedAsync(), Is.EqualTo((true, false)), "a dead host gets no connections");

        RunningSample Start(int host) => new(
            "nsenter", $"--net={folder}/host{host}", "dotnet", assembly,
            $"{folder}/{host}", $"192.168.0.{host}", $"10.0.1.1{host}", "web", "10.0.1.100", $"192.168.0.{3 - host}");

        string Dig(string name) =>
            Command.Run("dig", TimeSpan.FromMinutes(1), "nsenter", $"--net={client.Path}", "dig", "+short", "@127.0.0.11", name);

        // Whether each task got any of a whole round of connections.
        async Task<(bool Near, bool Far)> ReachedAsync()
        {
            List<Socket> served = [];
            for (int i = 0; i < 23; i++)
            {
                using Socket socket = client.CreateSocket(AddressFamily.InterNetwork, SocketType.Stream);
                await socket.ConnectAsync(IPEndPoint.Parse("10.0.1.100:80"), cancellationToken);
                List<Socket> ready = [near, far];
                Socket.Select(ready, null, null, TimeSpan.FromMinutes(1));
                (await ready.Single().AcceptAsync(cancellationToken)).Dispose();
                served.Add(ready[0]);
            }

            return (served.Contains(near), served.Contains(far));
        }
    }

    private static Socket Listen(NetworkNamespace task)
    {
        Socket listener = task.CreateSocket(AddressFamily.InterNetwork, SocketType.Stream);
        listener.Bind(new IPEndPoint(IPAddress.Any, 80));
        listener.Listen();
        return listener;
    }

    /// <summary>Makes the namespaces <c>host1</c> (192.168.0.1) and <c>host2</c> (192.168.0.2) in a folder.</summary>
    public static void ConnectHosts(string folder)
    {
        using NetworkNamespace one = NetworkNamespace.Create($"{folder}/host1"), two = NetworkNamespace.Create($"{folder}/host2");
        using (Rtnetlink links = Rtnetlink.Open(one))
        {
            links.Execute(new RtnetlinkBatch().AddLink(new VethSpec { Name = "eth0", Peer = new() { Name = "eth0", Namespace = two } }));
        }

        foreach ((NetworkNamespace host, string address) in new[] { (one, "192.168.0.1"), (two, "192.168.0.2") })
        {
            using Rtnetlink links = Rtnetlink.Open(host);
            AddressEntry entry = new() { Link = links.GetLink("eth0").Index, Address = IPAddress.Parse(address), PrefixLength = 24 };
            links.Execute(new RtnetlinkBatch().SetUp(entry.Link).AddAddress(entry));
        }
    }
}
