using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace SwarmNet.Cli.Specs;

/// <summary>
/// Changes what an engine has sent through a type that may know less than the engine. The value is written as JSON before and after the change,
/// and only the difference goes into the engine's own JSON: members that the type lacks, and numbers finer than it holds, stay as they came.
/// </summary>
internal static class SpecEdit
{
    /// <summary>The specification with the change in it.</summary>
    /// <param name="spec">As the engine sent it. Changed in place.</param>
    /// <param name="type">How the type is written.</param>
    /// <param name="change">Replaces members of lists as a whole: a member that was changed itself loses what the type does not know.</param>
    public static JsonObject Change<T>(JsonObject spec, JsonTypeInfo<T> type, Action<T> change)
    {
        var value = spec.Deserialize(type)!;
        var before = JsonSerializer.SerializeToNode(value, type)!.AsObject();
        change(value);
        Merge(spec, before, JsonSerializer.SerializeToNode(value, type)!.AsObject());
        return spec;
    }

    /// <summary>A copy of an object's specification with all that the engine has sent, for an update.</summary>
    public static JsonObject RawSpec(this Json stored) => stored.At("Spec").ToNode();

    private static void Merge(JsonObject target, JsonObject before, JsonObject after)
    {
        foreach (var name in before.Select(member => member.Key).Union(after.Select(member => member.Key)).ToList())
        {
            var (old, wanted) = (before[name], after[name]);
            if (JsonNode.DeepEquals(old, wanted))
            {
                continue;
            }

            switch (target[name], old, wanted)
            {
                case (_, _, null):
                    target.Remove(name);
                    break;
                case (JsonObject current, JsonObject from, JsonObject to):
                    Merge(current, from, to);
                    break;
                case (JsonArray current, JsonArray from, JsonArray to):
                    target[name] = new JsonArray([.. to.Select(item => Known(current, from, item))]);
                    break;
                default:
                    target[name] = wanted.DeepClone();
                    break;
            }
        }
    }

    /// <summary>A member that was in the list before, as the engine sent it; a new one as it is.</summary>
    private static JsonNode? Known(JsonArray current, JsonArray from, JsonNode? item)
    {
        for (var i = 0; i < from.Count; i++)
        {
            if (JsonNode.DeepEquals(from[i], item))
            {
                return current[i]?.DeepClone();
            }
        }

        return item?.DeepClone();
    }
}
