using System.Globalization;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary>The tables of <c>system df --verbose</c>.</summary>
internal static class DiskUsageDetails
{
    public static void Write(Invocation invocation, Json usage)
    {
        var now = invocation.Context.Time.GetUtcNow();
        Table(
            invocation, "Images space usage:", "REPOSITORY\tTAG\tIMAGE ID\tCREATED\tSIZE\tSHARED SIZE\tUNIQUE SIZE\tCONTAINERS",
            usage.Items("Images").Select(image => Image(image, now)));
        Table(
            invocation, "\nContainers space usage:", "CONTAINER ID\tIMAGE\tCOMMAND\tLOCAL VOLUMES\tSIZE\tCREATED\tSTATUS\tNAMES",
            usage.Items("Containers").Select(container => Container(container, now)));
        Table(
            invocation, "\nLocal Volumes space usage:", "VOLUME NAME\tLINKS\tSIZE",
            usage.Items("Volumes").Select(volume => Line(volume.Text("Name"), volume.Number("UsageData", "RefCount"), Size(volume.Number("UsageData", "Size")))));
        Table(
            invocation, $"\nBuild cache usage: {Humanize.Size(usage.Items("BuildCache").Where(one => !one.IsTrue("Shared")).Sum(one => one.Number("Size")))}",
            "CACHE ID\tCACHE TYPE\tSIZE\tCREATED\tLAST USED\tUSAGE\tSHARED",
            usage.Items("BuildCache").Select(one => Line(
                one.Text("ID"), one.Text("Type"), Humanize.Size(one.Number("Size")), Ago(one.Text("CreatedAt"), now), Ago(one.Text("LastUsedAt"), now), one.Number("UsageCount"),
                one.IsTrue("Shared") ? "true" : "false")));
    }

    private static string Image(Json image, DateTimeOffset now)
    {
        var tag = image.Items("RepoTags").Select(one => one.Text()).FirstOrDefault("<none>:<none>");
        var (size, shared) = (image.Number("Size"), image.Number("SharedSize"));
        return Line(
            tag[..tag.LastIndexOf(':')], tag[(tag.LastIndexOf(':') + 1)..], GoText.ShortId(image.Text("Id")), PrettyTime.Ago(DateTimeOffset.FromUnixTimeSeconds(image.Number("Created")), now),
            Humanize.Size(size, 3), Size(shared), shared < 0 ? "N/A" : Humanize.Size(size - shared), image.Number("Containers") is var count and >= 0 ? count : "N/A");
    }

    private static string Container(Json container, DateTimeOffset now) => Line(
        GoText.ShortId(container.Text("Id")), container.Text("Image"), GoText.Quote(GoText.Ellipsis(container.Text("Command"), 20)),
        container.Items("Mounts").Count(mount => mount.Text("Driver") == "local"), Humanize.Size(container.Number("SizeRw"), 3),
        PrettyTime.Ago(DateTimeOffset.FromUnixTimeSeconds(container.Number("Created")), now), container.Text("Status"),
        string.Join(',', container.Items("Names").Select(name => name.Text().TrimStart('/'))));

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
