using System.Runtime.InteropServices;
using SwarmNet.Manager.Peers;

namespace SwarmNet.Cluster.Tests.Differential;

/// <summary>Docker Engine and SwarmNet on two hosts that are alike, both set up by <c>prepare</c> of <c>scenarios.sh</c>.</summary>
internal sealed class EnginePair : IAsyncDisposable
{
    /// <summary>The command that runs SwarmNet in Docker's place.</summary>
    public static string OurDaemon { get; } = $"env DOTNET_ROOT={Path.GetFullPath(RuntimeEnvironment.GetRuntimeDirectory() + "../../..")} "
        + $"{LabHarness.Binary} daemon --data-root /var/lib/docker --host unix:///run/docker.sock";

    public ComparedEngine Docker { get; private set; } = null!;

    public ComparedEngine Ours { get; private set; } = null!;

    public static async Task<EnginePair> StartAsync()
    {
        Assume.That(StockEngine.Obstacle, Is.Null);
        var pair = new EnginePair();
        try
        {
            pair.Docker = new ComparedEngine(await StockEngine.StartAsync(CancellationToken.None), "1.41");
            pair.Ours = new ComparedEngine(await StockEngine.StartOtherAsync(OurDaemon, CancellationToken.None), "1.47");
            Assert.That(await Task.WhenAll(pair.Docker.RunAsync("prepare"), pair.Ours.RunAsync("prepare")), Is.All.EqualTo("prepared"));
            return pair;
        }
        catch
        {
            await pair.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await (Ours?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (Docker?.DisposeAsync() ?? ValueTask.CompletedTask);
    }
}
