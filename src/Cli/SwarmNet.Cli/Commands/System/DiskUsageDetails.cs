using System.Globalization;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;

namespace SwarmNet.Cli.Commands;

/// <summary>The tables of <c>system df --verbose</c>.</summary>
internal static class DiskUsageDetails
{
    public static void Write(Invocation invocation, DiskReport usage)
    {
        var now = invocation.Context.Time.GetUtcNow();
        Table(
            invocation, "Images space usage:", "REPOSITORY\tTAG\tIMAGE ID\tCREATED\tSIZE\tSHARED SIZE\tUNIQUE SIZE\tCONTAINERS",
            usage.Images.Select(image => Image(image, now)));
        Table(
            invocation, "\nContainers space usage:", "CONTAINER ID\tIMAGE\tCOMMAND\tLOCAL VOLUMES\tSIZE\tCREATED\tSTATUS\tNAMES",
            usage.Containers.Select(container => Container(container, now)));
        Table(
            invocation, "\nLocal Volumes space usage:", "VOLUME NAME\tLINKS\tSIZE",
            usage.Volumes.Select(volume => Line(volume.Name, volume.UsageData?.RefCount ?? 0, Size(volume.UsageData?.Size ?? 0))));
        Table(
            invocation, $"\nBuild cache usage: {Humanize.Size(usage.BuildCache.Where(one => !one.Shared).Sum(one => one.Size))}",
            "CACHE ID\tCACHE TYPE\tSIZE\tCREATED\tLAST USED\tUSAGE\tSHARED",
            usage.BuildCache.Select(one => Line(
                one.ID, one.Type, Humanize.Size(one.Size), Ago(one.CreatedAt, now), Ago(one.LastUsedAt, now), one.UsageCount,
                one.Shared ? "true" : "false")));
    }

    private static string Image(ImageSummary image, DateTimeOffset now)
    {
        var tag = image.RepoTags.FirstOrDefault("<none>:<none>");
        var (size, shared) = (image.Size, image.SharedSize);
        return Line(
            tag[..tag.LastIndexOf(':')], tag[(tag.LastIndexOf(':') + 1)..], GoText.ShortId(image.Id),
            PrettyTime.Ago(DateTimeOffset.FromUnixTimeSeconds(image.Created), now),
            Humanize.Size(size, 3), Size(shared), shared < 0 ? "N/A" : Humanize.Size(size - shared),
            image.Containers is var count and >= 0 ? count : "N/A");
    }

    private static string Container(ContainerSummary container, DateTimeOffset now) => Line(
        GoText.ShortId(container.Id), container.Image, GoText.Quote(GoText.Ellipsis(container.Command, 20)),
        container.Mounts.Count(mount => mount.Driver == "local"), Humanize.Size(container.SizeRw, 3),
        PrettyTime.Ago(DateTimeOffset.FromUnixTimeSeconds(container.Created), now), container.Status,
        string.Join(',', container.Names.Select(name => name.TrimStart('/'))));

    private static string Ago(string time, DateTimeOffset now) =>
        DateTimeOffset.TryParse(time, CultureInfo.InvariantCulture, out var moment) ? PrettyTime.Ago(moment, now) : "";

    private static string Size(long bytes) => bytes < 0 ? "N/A" : Humanize.Size(bytes);

    private static string Line(params object[] cells) =>
        TabWriter.Row(cells.Select(cell => Convert.ToString(cell, CultureInfo.InvariantCulture) ?? ""));

    private static void Table(Invocation invocation, string title, string header, IEnumerable<string> lines)
    {
        invocation.Out.Write(title + "\n\n");
        invocation.Out.Write(TabWriter.Align(string.Concat(lines.Prepend(header).Select(line => line + "\n"))));
    }
}
