using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.FileSets;

/// <summary>
/// The container label <c>swarmnet.project-files</c>. It is a JSON object whose values are <c>DIGEST,BYTES</c>. A key is either the path
/// of a read-only mount in the container, or the name of a volume that the files are written to.
/// </summary>
internal static class FileSetLabel
{
    public const int MaxEntries = 200;

    private const string StackLabel = "com.docker.stack.namespace";

    /// <summary>Empty if the label is absent or malformed.</summary>
    public static Dictionary<string, FileSet> Of(SwarmTask task) => Of(task.ServiceAnnotations, task.Spec?.Container);

    /// <inheritdoc cref="Of(SwarmTask)"/>
    public static Dictionary<string, FileSet> Of(Annotations? service, ContainerSpec? container) =>
        Parse(service?.Labels.GetValueOrDefault(StackLabel) ?? "", container?.Labels) ?? [];

    /// <summary>Null if the label is malformed.</summary>
    public static Dictionary<string, FileSet>? Parse(string stack, IDictionary<string, string>? containerLabels)
    {
        Dictionary<string, FileSet> sets = [];
        if (KnownLabels.ProjectFiles.TextIn(containerLabels) is not { } text)
        {
            return sets;
        }

        try
        {
            using var document = JsonDocument.Parse(text);
            foreach (var entry in document.RootElement.EnumerateObject())
            {
                if (LocalImage.Parse(entry.Value.GetString()) is not { } pin || sets.Count == MaxEntries
                    || !sets.TryAdd(entry.Name, new(stack, pin.Id, pin.SizeBytes)))
                {
                    return null;
                }
            }

            return sets;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    public static string Write(IEnumerable<KeyValuePair<string, FileSet>> sets)
    {
        var label = new JsonObject();
        foreach (var (key, files) in sets.OrderBy(entry => entry.Key, StringComparer.Ordinal))
        {
            label[key] = files.Pin;
        }

        return label.ToJsonString();
    }
}
