using static SwarmNet.Perf.ControlPlane.Sweep.Series;

namespace SwarmNet.Perf.ControlPlane.Sweep;

/// <summary>Images without a registry. Both engines have Docker's client, where the API alone would not do.</summary>
internal static class ImageRows
{
    private static readonly int Count = Smoke.Or(50, 2);
    private static readonly int Megabytes = Smoke.Or(100, 1);

    public static async Task NamesAsync(Series series)
    {
        const string Tag = "POST images/busybox/tag?repo=perf", Untag = "DELETE images/perf";
        await series.TimeAsync("image tag: one", Many, Tag, after: Untag);
        await series.TimeAsync("image rm: a tag", Many, Untag, Tag);
        await series.TimeAsync("image inspect: one", Many, "GET images/busybox/json");
        await series.TimeAsync("image history: one", Many, "GET images/busybox/history");
        await series.RunAsync($"{ContainerRows.Create()}\n{Repeat(Count, n => $"POST commit?container=perf&comment={n}")}");
        await series.TimeAsync($"image ls: {Count}", Many, "GET images/json");
        await series.RunAsync("DELETE containers/perf");
        await series.TimeAsync($"image prune: {Count}", 1, "POST images/prune");
    }

    public static async Task ArchivesAsync(Series series)
    {
        const string Remove = "DELETE images/perf\nsync";
        var (docker, folder) = (series.Engine.Docker, TransferRows.Folder);
        var import = $"{docker} import {folder}/files.tar perf";
        await series.RunAsync($"tar cf {folder}/files.tar -C {TransferRows.WriteFiles(Megabytes, seed: 0)} . && sync");
        await series.TimeAsync($"image import: {Megabytes} MB", Few, import, after: Remove, note: SweepGroups.Synced);
        await series.RunAsync($"{import} && sync");
        await series.TimeAsync($"image save: {Megabytes} MB", Few, "GET images/perf/get");
        await series.RunAsync($"{docker} save -o {folder}/image.tar perf");
        await series.TimeAsync($"image rm: {Megabytes} MB", Few, "DELETE images/perf", after: $"{import} && sync");
        await series.TimeAsync(
            $"image load: {Megabytes} MB", Few, $"{docker} load -i {folder}/image.tar", Remove, note: SweepGroups.Synced);
        await series.RunAsync($"rm {folder}/files.tar {folder}/image.tar\n{Remove}");
    }

    /// <summary>Each engine with its own client, so Docker with BuildKit.</summary>
    public static async Task BuildsAsync(Series series)
    {
        var context = TransferRows.WriteFiles(Smoke.Or(5, 1), seed: 1);
        var (build, change) = ($"{series.Cli} build -q -t perf {context}", $"date +%s%N >{context}/main");
        await File.WriteAllTextAsync($"{context}/Dockerfile", "FROM busybox\nCOPY 1* /lib/\nRUN touch /installed\nCOPY main /app/\n");
        await series.RunAsync($"{change}\n{build}");
        await series.TimeAsync("image build: wholly cached", Smoke.Or(7, 1), build, "sync");
        await series.TimeAsync("image build: one changed line", Smoke.Or(7, 1), build, $"{change} && sync");
        await series.RunAsync("DELETE images/perf\nPOST images/prune");
    }
}
