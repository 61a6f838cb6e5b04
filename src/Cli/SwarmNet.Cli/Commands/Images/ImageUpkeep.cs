using System.Globalization;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Templates;

namespace SwarmNet.Cli.Commands;

/// <summary>What images are made of, and how they go when nobody needs them: <c>history</c> and <c>image prune</c>.</summary>
internal static class ImageUpkeep
{
    private const int CommandRunes = 45;

    private static readonly Dictionary<string, string> s_historyHeaders = ListFormat.Titles(
        "ID=IMAGE,CreatedSince=CREATED,CreatedAt,CreatedBy,Size,Comment");

    public static Command History => new()
    {
        Use = "history [OPTIONS] IMAGE",
        Short = "Show the history of an image",
        Flags = ImageFlags.History,
        Run = ShowHistory,
        AliasPaths = ["image history", "history"],
        Complete = ImageCommands.ImageNames,
    };

    public static Command Prune => new()
    {
        Use = "prune [OPTIONS]",
        Short = "Remove unused images",
        Flags = ImageFlags.Prune,
        Run = PruneImages,
    };

    /// <summary>One line of what a prune has removed.</summary>
    public static string DescribeRemoved(ImageDeleteResponse part) =>
        part.Untagged is { Length: > 0 } name ? $"untagged: {name}" : $"deleted: {part.Deleted}";

    private static int ShowHistory(Invocation invocation)
    {
        var flags = invocation.Flags;
        var (isHuman, isWhole) = (flags.IsSet("human"), flags.IsSet("no-trunc"));
        var path = PlatformFlag.AppendTo(invocation, $"/images/{ImageCommands.Escape(invocation.Args[0])}/history", "1.48");
        var steps = invocation.Context.Client.GetAll<ImageLayer>(path);
        ListFormat.Write(
            invocation, ListFormat.Asked(flags),
            $"{{{{.ID}}}}\t{{{{.{(isHuman ? "CreatedSince" : "CreatedAt")}}}}}\t{{{{.CreatedBy}}}}\t{{{{.Size}}}}\t{{{{.Comment}}}}", s_historyHeaders,
            steps.Select(step =>
            {
                var created = DateTimeOffset.FromUnixTimeSeconds(step.Created);
                var by = step.CreatedBy.Replace('\t', ' ');
                return new TemplateRow("*formatter.historyContext")
                {
                    ["ID"] = isWhole ? step.Id : GoText.ShortId(step.Id),
                    ["CreatedSince"] = PrettyTime.Ago(created, invocation.Context.Time.GetUtcNow()),
                    ["CreatedAt"] = created.ToLocalTime().ToString("yyyy-MM-dd'T'HH:mm:ssK", CultureInfo.InvariantCulture).Replace("+00:00", "Z", StringComparison.Ordinal),
                    ["CreatedBy"] = isWhole ? by : GoText.Ellipsis(by, CommandRunes),
                    ["Size"] = isHuman ? Humanize.Size(step.Size, 3) : step.Size.ToString(CultureInfo.InvariantCulture),
                    ["Comment"] = step.Comment,
                };
            }));
        return 0;
    }

    private static int PruneImages(Invocation invocation)
    {
        var isWhole = invocation.Flags.IsSet("all");
        var filters = Filters.FromFlag(invocation.Flags);
        filters.Add("dangling", isWhole ? "false" : "true");
        return Pruning.Run(
            invocation, "image", isWhole ? "all images without at least one container associated to them" : "all dangling images", filters);
    }
}
