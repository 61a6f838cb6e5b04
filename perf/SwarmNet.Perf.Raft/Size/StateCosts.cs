using System.Diagnostics;

namespace SwarmNet.Perf.Raft;

/// <summary>What small writes beside a large state cost a member that is alone.</summary>
/// <param name="WrittenBytes">All that it wrote from one snapshot's end to that of the second after it.</param>
/// <param name="LogBytes">The part of that which is no snapshot.</param>
/// <param name="PeakResidentBytes">Its most memory.</param>
/// <param name="RestartSeconds">From the start of its process until it has applied its log, shortly before the next snapshot.</param>
internal sealed record StateCosts(long WrittenBytes, long LogBytes, long PeakResidentBytes, double RestartSeconds)
{
    public static int StateMegabytes { get; } = Smoke.Or(100, 2);

    public static async Task<StateCosts> MeasureAsync(string program, string folder)
    {
        using (SizedProcess filler = await StartAsync())
        {
            await filler.AskAsync($"fill {StateMegabytes * 1_000_000 / SizedMember.EntryBytes}");
        }

        long written, snapshotBytes, resident;
        using (SizedProcess member = await StartAsync())
        {
            long before = member.WrittenBytes;
            int interval = await WriteUntilAsync(member, snapshots: 1);
            await WriteUntilAsync(member, snapshots: 2);
            (written, snapshotBytes) = (member.WrittenBytes - before, (await member.AskAsync("snapshots"))[1]);

            // The longest log that a restart can find: nearly an interval since the last snapshot began.
            await member.AskAsync($"burst {interval * 9 / 10}");
            resident = member.PeakResidentBytes;
        }

        List<double> restarts = [];
        while (restarts.Count < Smoke.Or(5, 1))
        {
            long start = Stopwatch.GetTimestamp();
            using SizedProcess member = await StartAsync();
            restarts.Add(Stopwatch.GetElapsedTime(start).TotalSeconds);
            resident = Math.Max(resident, member.PeakResidentBytes);
        }

        return new StateCosts(written, written - snapshotBytes, resident, restarts.Order().ElementAt(restarts.Count / 2));

        Task<SizedProcess> StartAsync() => SizedProcess.StartAsync(["dotnet", program], "127.0.0.1:24160", folder, 0, "127.0.0.1:24160");
    }

    /// <summary>
    /// Returns how many writes it took. It pauses while a snapshot is being written, as a program that writes slowly would.
    /// </summary>
    private static async Task<int> WriteUntilAsync(SizedProcess member, int snapshots)
    {
        const int Burst = 5000;
        int writes = 0;
        while ((await member.AskAsync("snapshots"))[0] < snapshots)
        {
            await member.AskAsync($"burst {Burst}");
            writes += Burst;
            await UntilQuietAsync(member);
        }

        return writes;
    }

    private static async Task UntilQuietAsync(SizedProcess member)
    {
        long before;
        do
        {
            before = member.WrittenBytes;
            await Task.Delay(20);
        }
        while (member.WrittenBytes - before > 10_000);
    }
}
