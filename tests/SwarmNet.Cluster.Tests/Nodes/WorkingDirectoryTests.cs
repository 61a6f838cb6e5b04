using SwarmNet.Cluster.Tests.Differential;
using SwarmNet.Engine.Tests;
using SwarmNet.Manager.Peers;

namespace SwarmNet.Cluster.Tests;

/// <summary>A daemon whose working directory is removed.</summary>
[Category("Kernel")]
[Category("Peers")]
[Category("Long")]
[CancelAfter(180_000)]
internal sealed class WorkingDirectoryTests
{
    [Test]
    public async Task It_starts_and_runs_containers_and_a_swarm([Values] bool isRemovedFirst, CancellationToken cancellationToken)
    {
        Assume.That(StockEngine.Obstacle, Is.Null);
        using var folder = new TemporaryFolder();
        var work = Directory.CreateDirectory(folder["work"]).FullName;
        await File.WriteAllTextAsync(folder["daemon.json"], """{"labels":["read=yes"]}""", cancellationToken);
        await File.WriteAllTextAsync(
            folder["start.sh"], $"cd {work}; {(isRemovedFirst ? "rmdir $PWD;" : "")} exec \"$@\"", cancellationToken);
        var file = isRemovedFirst ? folder["daemon.json"] : "../daemon.json";
        await using var host = await StockEngine.StartOtherAsync(
            $"bash {folder["start.sh"]} {EnginePair.OurDaemon} --config-file {file}", cancellationToken);

        var output = await host.OnHostAsync(
            $$$"""
            rm -rf {{{work}}}
            docker info -f '{{.Labels}}'
            docker swarm init --advertise-addr eth0 >/dev/null && docker run --rm busybox echo runs
            """,
            cancellationToken);
        Assert.That(output, Is.EqualTo("[read=yes]\nruns"));
    }
}
