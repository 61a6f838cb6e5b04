using System.Globalization;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Templates;

namespace SwarmNet.Cli.Commands;

/// <summary><c>system df</c>: what takes room on the node that is asked.</summary>
internal static class DiskUsage
{
    private static readonly Dictionary<string, string> s_headers = ListFormat.Titles("Type,TotalCount=TOTAL,Active,Size,Reclaimable");

    public static Command Command => new()
    {
        Use = "df [OPTIONS]",
        Short = "Show docker disk usage",
        Flags = SystemFlags.DiskUsage,
        Run = Show,
    };

    private static int Show(Invocation invocation)
    {
        var format = invocation.Flags.Text("format");
        if (!invocation.Flags.IsSet("verbose"))
        {
            var usage = invocation.Context.Client.Get<DiskReport>("/system/df");
            ListFormat.Write(
                invocation, format, "{{.Type}}\t{{.TotalCount}}\t{{.Active}}\t{{.Size}}\t{{.Reclaimable}}", s_headers,
                [Images(usage), Containers(usage), Volumes(usage), BuildCache(usage)]);
            return 0;
        }

        DiskUsageDetails.Write(invocation, format.Length == 0 ? invocation.Context.Client.Get<DiskReport>("/system/df")
            : throw new CliException("--format works on the summary: leave --verbose out"));
        return 0;
    }

    private static TemplateRow Images(DiskReport usage)
    {
        var (images, total) = (usage.Images, usage.LayersSize);
        var used = images.Where(image => image.Containers != 0 && image.Size != -1 && image.SharedSize != -1)
            .Sum(image => image.Size - image.SharedSize);
        return Row("Images", images.Count, images.Count(image => image.Containers > 0), total, total - used);
    }

    private static TemplateRow Containers(DiskReport usage)
    {
        var containers = usage.Containers;
        return Row(
            "Containers", containers.Count, containers.Count(IsActive), containers.Sum(one => one.SizeRw),
            containers.Where(one => !IsActive(one)).Sum(one => one.SizeRw));

        static bool IsActive(ContainerSummary container) => container.State is "running" or "paused" or "restarting";
    }

    private static TemplateRow Volumes(DiskReport usage)
    {
        var volumes = usage.Volumes
            .Select(volume => (Bytes: Math.Max(0, volume.UsageData?.Size ?? 0), Users: volume.UsageData?.RefCount ?? 0)).ToList();
        return Row(
            "Local Volumes", volumes.Count, volumes.Count(volume => volume.Users > 0), volumes.Sum(volume => volume.Bytes), volumes.Where(volume => volume.Users == 0).Sum(volume => volume.Bytes));
    }

    private static TemplateRow BuildCache(DiskReport usage)
    {
        var records = usage.BuildCache;
        var total = records.Where(record => !record.Shared).Sum(record => record.Size);
        var row = Row("Build Cache", records.Count, records.Count(record => record.InUse), total, 0);
        row["Reclaimable"] = Humanize.Size(records.Where(record => !record.InUse && !record.Shared).Sum(record => record.Size));
        return row;
    }

    private static TemplateRow Row(string type, int count, int active, long bytes, long reclaimable) => new("*formatter.diskUsageContext")
    {
        ["Type"] = type,
        ["TotalCount"] = count.ToString(CultureInfo.InvariantCulture),
        ["Active"] = active.ToString(CultureInfo.InvariantCulture),
        ["Size"] = Humanize.Size(bytes),
        ["Reclaimable"] = Humanize.Size(reclaimable) + (bytes > 0 ? $" ({reclaimable * 100 / bytes}%)" : ""),
    };
}
