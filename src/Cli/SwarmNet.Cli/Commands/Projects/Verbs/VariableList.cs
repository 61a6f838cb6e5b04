using System.Text.Json.Nodes;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>The output of <c>project config --variables</c>, with Compose's fields. Pure.</summary>
internal static class VariableList
{
    /// <param name="variables">The variables.</param>
    /// <param name="format"><c>json</c>, <c>yaml</c>, or null for a table.</param>
    public static string Write(IReadOnlyList<ComposeVariable> variables, string? format) => format switch
    {
        "json" => JsonText.Indent(new JsonObject(variables.Select(JsonOf)).ToJsonString()) + "\n",
        "yaml" => string.Concat(variables.Select(YamlOf).DefaultIfEmpty("{}\n")),
        _ => Table(
        [
            ["NAME", "REQUIRED", "DEFAULT VALUE", "ALTERNATE VALUE"],
            .. variables.Select(one => (string[])[one.Name, RequiredOf(one), one.DefaultValue, one.PresenceValue]),
        ]),
    };

    private static string RequiredOf(ComposeVariable variable) => variable.IsRequired ? "true" : "false";

    private static KeyValuePair<string, JsonNode?> JsonOf(ComposeVariable variable) => new(variable.Name, new JsonObject
    {
        ["Name"] = variable.Name,
        ["DefaultValue"] = variable.DefaultValue,
        ["PresenceValue"] = variable.PresenceValue,
        ["Required"] = variable.IsRequired,
    });

    private static string YamlOf(ComposeVariable variable) => $"""
        {variable.Name}:
            name: {variable.Name}
            defaultvalue: {GoText.Quote(variable.DefaultValue)}
            presencevalue: {GoText.Quote(variable.PresenceValue)}
            required: {RequiredOf(variable)}

        """;

    private static string Table(List<string[]> rows)
    {
        rows = rows.ConvertAll(row => Array.ConvertAll(row, PrintableWriter.Cell));
        var widths = rows[0].Select((_, column) => rows.Max(row => row[column].Length)).ToList();
        return string.Concat(rows.Select(row => string.Join("   ", row.Zip(widths, (cell, width) => cell.PadRight(width))).Trim() + "\n"));
    }
}
