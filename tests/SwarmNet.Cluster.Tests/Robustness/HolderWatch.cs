using System.Diagnostics;

namespace SwarmNet.Cluster.Tests.Robustness;

/// <summary>Measures for how long two hosts that can reach each other both have the floating address.</summary>
internal sealed class HolderWatch
{
    /// <summary>What the manual promises after a partition.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(2);

    private volatile FaultyHost? _cutOff;

    public TimeSpan Longest { get; private set; }

    /// <summary>The host that is in a partition of its own.</summary>
    public FaultyHost? CutOff { get => _cutOff; set => _cutOff = value; }

    public async Task RunAsync(IReadOnlyList<FaultyHost> hosts, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        var spell = new Stopwatch();
        while (await timer.WaitForNextTickAsync(CancellationToken.None) && !stop.IsCancellationRequested)
        {
            var elapsed = spell.Elapsed;
            if (hosts.Count(host => host != CutOff && host.HoldsAddress) > 1)
            {
                Longest = elapsed > Longest ? elapsed : Longest;
                spell.Start();
            }
            else
            {
                spell.Reset();
            }
        }
    }
}
