namespace SwarmNet.Perf.ControlPlane.Sweep;

/// <summary>The groups of <c>perf/run.sh sweep</c>, in the order in which they run.</summary>
internal static class SweepGroups
{
    /// <summary>The note of a row in which only SwarmNet waits for the disk.</summary>
    public const string Synced = "Docker omits the sync";

    public static readonly (string Title, double Goal, bool LowerIsBetter, Func<Engine, Task<Figure[]>> Measure)[] All =
    [
        Group("life", ContainerRows.LifeAsync),
        Group("running", ContainerRows.RunningAsync),
        Group("many", ContainerRows.ManyAsync),
        Group("logs", ContainerRows.LogsAsync),
        Group("volumes", ObjectRows.VolumesAsync),
        Group("networks", ObjectRows.NetworksAsync),
        Group("images", ImageRows.NamesAsync),
        Group("archives", ImageRows.ArchivesAsync),
        Group("builds", ImageRows.BuildsAsync),
        Group("registry", TransferRows.RegistryAsync),
        Group("copies", TransferRows.CopiesAsync),
        Group("worker", TransferRows.WorkerAsync),
        Group("files", ObjectRows.FilesAsync),
        Group("nodes", ObjectRows.NodesAsync),
        Group("task", ServiceRows.OneTaskAsync),
        Group("tasks", ServiceRows.ManyTasksAsync),
        Group("output", ServiceRows.OutputAsync),
        Group("stacks", ServiceRows.StacksAsync),
        Group("additions", OwnRows.AdditionsAsync),
        Group("memory", OwnRows.MemoryAsync),
        Group("services", ServiceRows.ManyServicesAsync),
        Group("death", ServiceRows.WorkerDiesAsync),
    ];

    private static (string, double, bool, Func<Engine, Task<Figure[]>>) Group(string word, Func<Series, Task> rows)
    {
        return (word, 1.1, true, MeasureAsync);

        async Task<Figure[]> MeasureAsync(Engine engine)
        {
            // What an earlier group has written must not be synced in this one's time.
            await Measurements.ShellAsync("sync");
            var series = new Series(engine);
            await rows(series);
            return [.. series.Figures];
        }
    }
}
