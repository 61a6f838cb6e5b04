using System.Diagnostics;

namespace SwarmNet.Perf.Raft;

/// <summary>An empty member joins two others over a shaped link, while their writes take a tenth of that link.</summary>
/// <param name="StateMegabytes">The size of the dictionary.</param>
/// <param name="Megabits">The link's rate per second.</param>
/// <param name="RoundTrip">The link's round trip, in milliseconds.</param>
/// <param name="WritesPerSecond">How many writes share that tenth.</param>
/// <param name="SnapshotEntries">A fixed interval, as managers have; 0 = the default.</param>
internal sealed record JoinRows(int StateMegabytes, int Megabits, int RoundTrip, int WritesPerSecond, int SnapshotEntries = 0)
{
    public static JoinRows[] All { get; } = Smoke.Or<JoinRows[]>(
        [new(30, 6, 0, 200), new(30, 6, 150, 200), new(150, 40, 20, 1000, SnapshotEntries: 10_000), new(150, 100, 150, 1000)],
        [new(11, 100, 0, 100)]);

    public async Task<Row[]> MeasureAsync(string folder)
    {
        const string First = $"{ShapedLink.Near}:7001";
        string what = $"{StateMegabytes} MB join over {Megabits} Mbit/s, {RoundTrip} ms";
        Console.Error.WriteLine(what + " ...");
        string program = typeof(JoinRows).Assembly.Location;
        double linkBytesPerSecond = Megabits * 1e6 / 8;
        int writeBytes = (int)(linkBytesPerSecond / 10 / WritesPerSecond);
        using ShapedLink link = new(Megabits, RoundTrip);
        using SizedProcess leader = await StartAsync(ShapedLink.Near, 7001);
        await leader.AskAsync($"fill {StateMegabytes * 1_000_000 / SizedMember.EntryBytes}");
        using SizedProcess follower = await StartAsync(ShapedLink.Near, 7002);
        long term = (await leader.AskAsync("term"))[0];

        await leader.AskAsync($"start {WritesPerSecond} {writeBytes}");
        Stopwatch clock = Stopwatch.StartNew();
        using SizedProcess newcomer = await StartAsync(ShapedLink.Far, 7003);
        (double seconds, long sentBytes) = (clock.Elapsed.TotalSeconds, ShapedLink.SentBytes);
        long[] writes = await leader.AskAsync("stop");
        long elections = (await newcomer.AskAsync("term"))[0] - term;

        double neededBytes = (StateMegabytes * 1e6) + (writes[0] * writeBytes);
        return
        [
            new Row($"{what}: time", seconds, neededBytes / linkBytesPerSecond, "s", 1.5, true, "the bytes need"),
            new Row($"{what}: bytes on the link", sentBytes / 1e6, neededBytes / 1e6, "MB", 1.2, true, "state and writes"),
            new Row($"{what}: elections", elections, null, "", 0, true),
            new Row($"{what}: failed writes of {writes[0]:N0}", writes[1], null, "", 0, true),
        ];

        Task<SizedProcess> StartAsync(string host, int port) =>
            SizedProcess.StartAsync(link.On(host, program), $"{host}:{port}", Path.Combine(folder, $"{port}"), SnapshotEntries, First);
    }
}
