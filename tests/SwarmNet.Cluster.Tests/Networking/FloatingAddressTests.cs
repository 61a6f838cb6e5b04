using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;

namespace SwarmNet.Cluster.Tests;

/// <summary>Three managers and a client outside. It runs alone, because a daemon that is starved for 1.5 s loses the address.</summary>
[Category("Kernel")]
[Category("Slow")]
[NonParallelizable]
public sealed class FloatingAddressTests
{
    private const string Address = "10.77.0.99";
    private const string Address6 = "fd77::99";

    private static readonly string[] s_nodes = ["node1", "node2", "node3"];

    private LabHarness _lab = null!;
    private NetworkNamespace _outside = null!;

    [SetUp]
    public async Task StartAsync()
    {
        _lab = await LabHarness.SwarmAsync(3, "floating", managers: 3);
        _outside = NetworkNamespace.Open(Path.Combine(_lab.Folder, "switch.netns"));
        await _lab.ServeAsync(
            "node1", "echo", "3/3", "--replicas", "3", "-p", "7:7", "--init", "busybox", "nc", "-ll", "-p", "7", "-e", "cat");
    }

    [TearDown]
    public async Task StopAsync()
    {
        _outside.Dispose();
        await _lab.DisposeAsync();
    }

    [Test]
    public async Task The_address_is_handed_over_kept_through_a_restart_and_taken_from_a_frozen_or_dead_holder()
    {
        Assert.That((await UpdateAsync("10.77.0.1")).Error, Does.Contain("answers for it").And.Contain("earlier addresses again"));
        Assert.That((await UpdateAsync("10.77.0.12")).Error, Does.Contain("address of node node2"));
        Assert.That((await UpdateAsync($"{Address},{Address6}")).Ok().Output, Does.Contain($"{Address6} is held by node"));
        var first = await HolderAsync();
        Assert.That(await SwarmAsync("node1", "why", "echo"), Does.Contain($"{Address} is held by {first}"));
        await AwaitAnswersAsync(Address6);

        // One connection stays open, on a task that the drain does not stop, and others are opened all the time.
        await SwarmAsync("node1", "service", "update", "-q", "--replicas", "2", "--constraint-add", $"node.hostname!={first}", "echo");
        using var open = await ConnectAsync(Address);
        await WithoutFailuresAsync(() => SwarmAsync("node1", "node", "update", "--availability", "drain", first));
        await EchoAsync(open);
        var second = await HolderAsync();
        Assert.That(second, Is.Not.EqualTo(first));
        await SwarmAsync("node1", "service", "update", "-d", "--constraint-rm", $"node.hostname!={first}", "--replicas", "3", "echo");
        await SwarmAsync("node1", "node", "update", "--availability", "active", first);
        await SwarmAsync("node1", "service", "update", "-q", "echo");

        using var kept = await ConnectAsync(Address);
        (await _lab.LabAsync(60, "stop", second)).Ok();
        await _lab.StartAsync(second);
        await _lab.ReplicasAsync("echo", "3/3");
        await EchoAsync(kept);
        Assert.That(await HolderAsync(), Is.EqualTo(second));

        await _lab.SignalAsync(second, "STOP");
        var third = await HolderAsync(without: second);
        await _lab.SignalAsync(second, "CONT");
        await LabHarness.UntilAsync(
            async () => await SwarmAsync("node1", "node", "ls", "--format", "{{.Hostname}} {{.FloatingAddresses}}") is var lines
                && lines.Split('\n').Where(line => line.Contains(Address)).ToList() is [var only]
                && only.StartsWith(third, StringComparison.Ordinal),
            "node ls names the holder");
        Assert.That(
            await SwarmAsync(third, "events", "--since", "1", "--until", "0s"),
            Does.Contain("floating-take").And.Contain("floating-drop"));

        // The second loss leaves no quorum, so each node needs a task before. The frozen one may not have reconnected yet.
        await LabHarness.UntilAsync(
            async () => (await _lab.NodesAsync("node1")).Count(node => node.Split(' ')[1] == "Ready") == 3, "all nodes are ready");
        await _lab.ReplicasAsync("echo", "3/3");
        await SwarmAsync("node1", "service", "update", "-q", "--force", "--update-parallelism", "0", "echo");
        await PowerOffAsync(third);
        await PowerOffAsync(await HolderAsync(without: third));
        await AwaitAnswersAsync(Address);
        await AwaitAnswersAsync(Address6);
    }

    [Test]
    [Category("Long")]
    public async Task A_command_claims_the_address_its_failure_reaches_why_and_a_shutdown_hands_over()
    {
        var command = Path.Combine(_lab.Folder, "claim");
        await File.WriteAllTextAsync(command, $"""
            #!/bin/sh
            if [ "$(hostname)" = node1 ]; then echo "the token has expired" >&2; exit 3; fi
            echo "$(hostname) $1" >>{_lab.Folder}/claims

            """);
        File.SetUnixFileMode(command, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        foreach (var node in s_nodes)
        {
            await File.WriteAllTextAsync(
                Path.Combine(_lab.Folder, node, "etc", "daemon.json"), $$"""{"floating-address-command": "{{command}}"}""");
            (await _lab.LabAsync(60, "stop", node)).Ok();
            await _lab.StartAsync(node);
            await _lab.ReplicasAsync("echo", "3/3");
        }

        var failed =
            await _lab.SwarmAsync("node1", "update", "--floating-address", Address, "--floating-constraint", "node.hostname==node1");
        Assert.That(failed.Error, Does.Contain("exited with 3: the token has expired"));
        Assert.That((await _lab.SwarmAsync("node1", "why", "echo")).Output, Does.Contain("expired"));

        await SwarmAsync("node1", "update", "--floating-constraint", "");
        var holder = await HolderAsync();
        Assert.That(await File.ReadAllLinesAsync($"{_lab.Folder}/claims"), Has.Some.EqualTo($"{holder} {Address}"));
        await AwaitAnswersAsync(Address);
        await WithoutFailuresAsync(async () => (await _lab.OnAsync(
            "outside", LabHarness.Binary, "daemon", "--shutdown", "--exec-root", Path.GetDirectoryName(_lab.Socket(holder))!)).Ok());
        Assert.That(await HolderAsync(), Is.Not.EqualTo(holder).And.Not.EqualTo("node1"));

        await SwarmAsync("node1", "update", "--floating-address", "");
        await LabHarness.UntilAsync(async () => (await HoldersAsync()).Count == 0, "no host has the address");
    }

    private static async Task EchoAsync(Socket connection, int seconds = 10)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(seconds));
        await connection.SendAsync("x"u8.ToArray(), patience.Token);
        _ = await connection.ReceiveAsync(new byte[1], patience.Token) == 1 ? 0 : throw new SocketException((int)SocketError.Shutdown);
    }

    private Task<CommandResult> UpdateAsync(string addresses) => _lab.SwarmAsync("node1", "update", "--floating-address", addresses);

    private async Task<string> SwarmAsync(string node, params string[] arguments) => (await _lab.SwarmAsync(node, arguments)).Ok().Text;

    private async Task PowerOffAsync(string node)
    {
        (await _lab.OnAsync("outside", "ip", "link", "set", node, "down")).Ok();
        (await _lab.LabAsync(60, "stop", "--power-off", node)).Ok();
    }

    /// <summary>Asks the hosts' kernels. One that is off has nothing.</summary>
    private async Task<List<string>> HoldersAsync() =>
    [
        .. (await Task.WhenAll(s_nodes.Select(async node =>
                (node, Shown: await _lab.OnAsync(node, "ip", "-o", "address", "show", "to", Address)))))
            .Where(one => one.Shown.Output.Contains(Address)).Select(one => one.node),
    ];

    private async Task<string> HolderAsync(string? without = null)
    {
        List<string> holders = [];
        await LabHarness.UntilAsync(async () => (holders = await HoldersAsync()) is [var one] && one != without, "it has one holder");
        return holders[0];
    }

    private async Task<Socket> ConnectAsync(string address, int seconds = 10)
    {
        var socket = _outside.CreateSocket(IPAddress.Parse(address).AddressFamily, SocketType.Stream);
        try
        {
            using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(seconds));
            await socket.ConnectAsync(IPAddress.Parse(address), 7, patience.Token);
            await EchoAsync(socket, seconds);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private Task AwaitAnswersAsync(string address) => LabHarness.UntilAsync(
        async () =>
        {
            try
            {
                using var connection = await ConnectAsync(address, seconds: 1);
                return true;
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                return false;
            }
        },
        $"{address} answers");

    /// <summary>Each connection lasts for 50 ms, so that one is open whenever the address moves.</summary>
    private async Task WithoutFailuresAsync(Func<Task> change)
    {
        var changing = change();
        do
        {
            using var connection = await ConnectAsync(Address);
            await Task.Delay(50);
            await EchoAsync(connection);
        }
        while (!changing.IsCompleted);
        await changing;
    }
}
