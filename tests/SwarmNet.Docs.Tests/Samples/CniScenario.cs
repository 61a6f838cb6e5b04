using SwarmNet.Linux;

namespace SwarmNet.Docs.Tests;

/// <summary>Uses <c>docs/samples/swarmnet-cni</c> with Debian's Podman on two hosts.</summary>
internal static class CniScenario
{
    public static async Task RunAsync(string assembly, CancellationToken cancellationToken)
    {
        string folder = Directory.CreateTempSubdirectory("swarmnet-cni-").FullName;
        string cgroup = Path.GetFileName(folder);
        try
        {
            MiniSwarmScenario.ConnectHosts(folder);
            using PodmanHost one = new(folder, 1, assembly), two = new(folder, 2, assembly);
            await Task.WhenAll(one.BootAsync(cancellationToken), two.BootAsync(cancellationToken));
            await PlayAsync(
                one, two, $"podman run --cgroup-parent /{cgroup} --pull never --dns none --network swarmnet", cancellationToken);
        }
        finally
        {
            MountTable.UnmountBelow(folder);
            Directory.Delete(folder, recursive: true);
            await CgroupHierarchies.Detect().Open(cgroup).KillAndRemoveAsync(
                TimeSpan.FromMinutes(1), TimeProvider.System, CancellationToken.None);
        }
    }

    private static async Task PlayAsync(PodmanHost one, PodmanHost two, string run, CancellationToken cancellationToken)
    {
        const string Published = "timeout 60 bash -c 'exec 3<>/dev/tcp/192.168.0.2/8080 && echo ping >&3 && head -n 1 <&3'";
        int lines = 0;
        RunningSample client;
        using (RunningSample first = one.StartAgent(), second = two.StartAgent())
        {
            await first.UntilAsync("10.90.2.0/24 is at", cancellationToken);
            await second.UntilAsync("10.90.1.0/24 is at", cancellationToken);
            two.Run($"{run} --detach --name echo --ip 10.90.2.7 --publish 8080:7 localhost/busybox busybox nc -ll -p 7 -e busybox cat");
            while (one.Run($"{Published}; true") != "ping\n")
            {
                await Task.Delay(50, cancellationToken);
            }

            client = one.Start($"{run} --rm --interactive localhost/busybox busybox nc 10.90.2.7 7");
            await EchoOnTheFastPathAsync();
            CallAsAnotherRuntime(one);
        }

        using (client)
        {
            // Both agents have been killed. The client has one connection throughout.
            await EchoAsync();
            Assert.That(one.Run(Published), Is.EqualTo("ping\n"));
            Assert.That(one.CallPlugin("CNI_COMMAND=DEL CNI_CONTAINERID=x CNI_IFNAME=eth0"), Does.Contain("\"code\":11"));

            using RunningSample first = one.StartAgent();
            await first.UntilAsync("Starting alone", cancellationToken);
            await EchoAsync();
            using RunningSample second = two.StartAgent();
            await second.UntilAsync("Ready", cancellationToken);
            await EchoOnTheFastPathAsync();

            Assert.That(two.Run($"{run} --rm --ip 10.90.2.7 localhost/busybox busybox true 2>&1; true"), Does.Contain("is in use"));
            Assert.That(one.Run(Published), Is.EqualTo("ping\n"));
            two.Run("podman rm --force --time 0 echo");
            Assert.That(two.Run("cat /run/swarmnet-cni/containers.json; ip link"), Does.StartWith("[]").And.Not.Contain("swgw"));
        }

        Task EchoAsync()
        {
            client.WriteLine($"line {++lines}.");
            return client.UntilAsync($"line {lines}.", cancellationToken);
        }

        async Task EchoOnTheFastPathAsync()
        {
            for (var (near, far) = (one.FastPackets, two.FastPackets); one.FastPackets == near || two.FastPackets == far;)
            {
                await EchoAsync();
            }
        }
    }

    /// <summary>The rest of the specification, which Podman does not use.</summary>
    private static void CallAsAnotherRuntime(PodmanHost host)
    {
        string Call(string command) => host.CallPlugin($"CNI_COMMAND={command} CNI_CONTAINERID=x CNI_IFNAME=net1 CNI_NETNS=/run/netns/x");

        host.Run("ip netns add x");
        Assert.That(Call("ADD"), Does.Contain("\"address\":\"10.90.1.2/16\"").And.Contain("\"version\":\"4\"").And.EndWith("exit 0\n"));
        Assert.That(Call("ADD"), Does.Contain("attached already").And.EndWith("exit 1\n"));
        Assert.That(Call("CHECK"), Is.EqualTo("exit 0\n"));
        host.Run("ip -netns x link set net1 down");
        Assert.That(Call("CHECK"), Does.Contain("was down"));
        Assert.That(Call("DEL") + Call("DEL"), Is.EqualTo("exit 0\nexit 0\n"));
        Assert.That(host.Run("ip -netns x link"), Does.Not.Contain("net1").And.Not.Contain("egress0"));
    }
}
