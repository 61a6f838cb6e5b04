using System.Text.Json.Nodes;

namespace SwarmNet.Cluster.Tests.Differential.Generated;

/// <summary>One operation of <c>operations.txt</c> with its target and options. Its text is these words, separated by spaces.</summary>
internal sealed record Step(string Verb, string Target, IReadOnlyList<string> Options)
{
    /// <summary>The options that are part of the query, each after an ampersand.</summary>
    public string Query => string.Concat(Options.Where(option => option[0] == '?').Select(option => "&" + option[1..]));

    /// <summary>Reads steps that are separated by semicolons or line breaks.</summary>
    public static IReadOnlyList<Step> ParseAll(string text) =>
    [
        .. text.Split([';', '\n'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(line => line.Split(' ')).Select(words => new Step(words[0], words[1], words[2..])),
    ];

    /// <summary>The other options as one object. Of two values the later wins, and arrays are joined.</summary>
    public JsonObject Body()
    {
        JsonObject body = [];
        foreach (var option in Options.Where(option => option[0] != '?'))
        {
            var parts = option.Split('=', 2);
            var value = option[0] == '{' ? JsonNode.Parse(option)! : Enumerable.Reverse(parts[0].Split('.'))
                .Aggregate(JsonNode.Parse(parts[1])!, (inner, name) => new JsonObject { [name] = inner });
            Merge(body, value.AsObject());
        }

        return body;
    }

    public override string ToString() => string.Join(' ', [Verb, Target, .. Options]);

    private static void Merge(JsonObject into, JsonObject from)
    {
        foreach (var (name, value) in from)
        {
            if (into[name] is JsonObject fields && value is JsonObject more)
            {
                Merge(fields, more);
            }
            else
            {
                into[name] = into[name] is JsonArray first && value is JsonArray second && name != "Cmd"
                    ? new JsonArray([.. first.Concat(second).Select(item => item!.DeepClone())]) : value!.DeepClone();
            }
        }
    }
}
