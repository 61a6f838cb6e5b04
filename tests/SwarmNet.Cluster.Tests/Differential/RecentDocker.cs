using SwarmNet.Cluster.Tests.Differential.Generated;
using SwarmNet.Manager.Peers;

namespace SwarmNet.Cluster.Tests.Differential;

/// <summary>Docker Engine from Debian's unstable suite.</summary>
internal static class RecentDocker
{
    /// <summary>Unpacks it unless it is there, and returns the command that runs it.</summary>
    public static async Task<string> CommandAsync()
    {
        (await CommandResult.RunAsync(Path.Combine(LabHarness.Repository, "tests", "tools", "unpack-recent-docker.sh"), [], 600)).Ok();

        // No comparison depends on seccomp, and compiling the filter is a large part of Docker's start of a container.
        return Path.Combine(LabHarness.Repository, "artifacts", "unpacked", "docker", "dockerd") + " --seccomp-profile unconfined";
    }

    /// <summary>Starts it and SwarmNet, each on a host of its own with the image <c>busybox</c>.</summary>
    public static async Task CompareAsync(Func<EngineSocket, EngineSocket, Task> compare)
    {
        Assume.That(StockEngine.Obstacle, Is.Null);
        var command = $"{await CommandAsync()} --iptables=false --ip6tables=false";
        await using var docker = new EngineSocket(await StockEngine.StartOtherAsync(command, CancellationToken.None), "Docker");
        await using var ours =
            new EngineSocket(await StockEngine.StartOtherAsync(EnginePair.OurDaemon, CancellationToken.None), "SwarmNet");
        docker.Prefix = ours.Prefix = "/v1.47";
        await compare(docker, ours);
    }
}
