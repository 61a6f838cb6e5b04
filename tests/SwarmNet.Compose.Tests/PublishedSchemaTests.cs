using System.Text.Json.Nodes;
using SwarmNet.Compose.Schema;

namespace SwarmNet.Compose.Tests;

public class PublishedSchemaTests
{
    [Test]
    public void Every_option_and_word_of_the_published_schema_is_known()
    {
        var file = Environment.GetEnvironmentVariable("SWARMNET_COMPOSE_SCHEMA");
        if (string.IsNullOrEmpty(file))
        {
            Assert.Ignore("SWARMNET_COMPOSE_SCHEMA does not name a copy of the Compose Specification's schema/compose-spec.json");
        }

        var places = Walk(JsonNode.Parse(File.ReadAllText(file!))!, ComposeSchema.Project, "").ToList();
        TestContext.Out.WriteLine($"{places.Count} options and words");
        Assert.That(places, Has.Count.GreaterThan(300));
        Assert.That(places.Where(place => !place.IsKnown).Select(place => place.Path), Is.Empty);
    }

    private static IEnumerable<(string Path, bool IsKnown)> Walk(JsonNode schema, Shape shape, string path)
    {
        schema = ((string?)schema["$ref"])?.Split('/').Skip(1).Aggregate(schema.Root, (node, key) => node[key]!) ?? schema;
        var options = (shape as ObjectShape)?.ToDictionary() ?? [];
        return
        [
            .. schema["oneOf"]?.AsArray().SelectMany(choice => Walk(choice!, shape, path)) ?? [],
            .. schema["enum"]?.AsArray().Select(word => ($"{path}={word}", PropertyTests.Takes(shape, (string)word!))) ?? [],
            .. shape is ListShape list && schema["items"] is { } item ? Walk(item, list.Item, path) : [],
            .. shape is MapShape map && schema["patternProperties"] is JsonObject values ? values.SelectMany(value => Walk(value.Value!, map.Value, path)) : [],

            // "external: {name: …}" is rewritten before the schema sees it.
            .. (path.EndsWith(".external", StringComparison.Ordinal) ? null : schema["properties"])?.AsObject().SelectMany(option => options.TryGetValue(option.Key, out var inner)
                ? Walk(option.Value!, inner, $"{path}.{option.Key}").Prepend(($"{path}.{option.Key}", true))
                : [($"{path}.{option.Key}", false)]) ?? [],
        ];
    }
}
