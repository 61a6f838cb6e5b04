using System.Globalization;
using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Templates;

namespace SwarmNet.Cli.Commands;

/// <summary>Images that one does not have yet: <c>search</c>.</summary>
internal static class ImageSearch
{
    private const int DescriptionRunes = 45;

    private static readonly Dictionary<string, string> s_headers = ListFormat.Titles(
        "Name,Description,StarCount=STARS,IsOfficial=OFFICIAL");

    public static Command Command => new()
    {
        Use = "search [OPTIONS] TERM",
        Short = "Search Docker Hub for images",
        Flags = ImageFlags.Search,
        Run = Search,
        Example = "{0} search --filter is-official=true nginx\n{0} search registry.example:5000/web",
    };

    private static int Search(Invocation invocation)
    {
        var (flags, term) = (invocation.Flags, invocation.Args[0]);
        var format = flags.Text("format");
        var filters = Filters.FromFlag(flags);
        var path = flags.Changed("limit") ? filters.AppendTo("/images/search", ("limit", flags.Text("limit")), ("term", term)) : filters.AppendTo("/images/search", ("term", term));
        var found = invocation.Context.Client.Get(path, RegistryAuth.Headers(invocation.Context.EngineChoice.Config, term))
            .ReadAll<ImageSearchResponse>();
        ListFormat.Write(invocation, format, "{{.Name}}\t{{.Description}}\t{{.StarCount}}\t{{.IsOfficial}}", s_headers, found.Select(repository =>
        {
            var description = repository.Description.Replace('\n', ' ').Replace('\r', ' ');
            var isOfficial = repository.IsOfficial;
            return new TemplateRow("*registry.searchContext")
            {
                ["Name"] = repository.Name,
                ["Description"] = flags.IsSet("no-trunc") ? description : GoText.Ellipsis(description, DescriptionRunes),
                ["StarCount"] = repository.StarCount.ToString(CultureInfo.InvariantCulture),
                ["IsOfficial"] = format == "json" ? isOfficial ? "true" : "false" : isOfficial ? "[OK]" : "",
            };
        }));
        return 0;
    }
}
