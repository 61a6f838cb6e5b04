using SwarmNet.Compose.Loading;
using SwarmNet.Compose.Schema;
using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Compose.Conversion;

/// <summary>
/// Applies the keys that stand for our labels, and reports the keys and labels that are nearly ours or in the wrong place.
/// </summary>
internal sealed class OwnKeys(Sources sources)
{
    private const string MaxConcurrent = "x-max-concurrent";

    // The command line reads these from the top level of a project.
    private static readonly string[] s_projectKeys = ["x-mirror-paths", "x-standby-copies"];

    /// <summary>Writes the keys of <c>deploy</c> or of a network into its labels.</summary>
    public static void Apply(IEnumerable<LabelDefinition> words, Option owner, IDictionary<string, string> labels)
    {
        foreach (var label in words)
        {
            if (owner[label.ComposeKey!] is { Text: { } value } option && !labels.TryAdd(label.Name, YamlSwitch.LabelText(label, value)))
            {
                throw option.Error($"the label {label.Name} says the same: keep one of the two");
            }
        }
    }

    /// <summary>The same for <see cref="DeployWords.OfContainers"/>. A key with a wrong value stays unasked, and so is reported.</summary>
    public void ApplyChecked(Option deploy, IDictionary<string, string> ofService, IDictionary<string, string> ofContainers)
    {
        foreach (var label in DeployWords.OfContainers.Where(label => deploy.Node?[label.ComposeKey!]?.Text is { } text
            && label.Accepts(YamlSwitch.LabelText(label, text))))
        {
            var (option, labels) = (deploy[label.ComposeKey!], label.Targets.HasFlag(LabelTargets.Service) ? ofService : ofContainers);
            if (!labels.TryAdd(label.Name, YamlSwitch.LabelText(label, option.Text!)))
            {
                sources.Warn(option.At, $"{option.Path} is ignored: the label {label.Name} decides");
            }
        }
    }

    /// <summary>Reports an extension that nothing has read. Other tools' stay silent.</summary>
    public void Report(Option extension)
    {
        if (extension.Node!.HasAnchor && extension.Path == extension.Key)
        {
            return;
        }

        if (Spelling.Distance(extension.Key[..Math.Min(extension.Key.Length, 32)], MaxConcurrent) <= 2)
        {
            sources.Warn(
                extension.At, $"{extension.Path} is ignored: a replicated job takes \"{MaxConcurrent}\" directly under \"deploy\"");
        }

        if (Array.Find(s_projectKeys, key => Resembles(extension.Key, key)) is { } meant)
        {
            if (extension.Path != meant || !sources.Options.HasComposeMeaning)
            {
                sources.Warn(extension.At, $"{extension.Path} is ignored: only swarm up reads \"{meant}\", at the top level of a file");
            }

            return;
        }

        // "x-swarmnet" may be meant to hold our keys.
        Report(extension, LabelRegistry.FindMeant(extension.Key), extension.Node.HasAnchor);
        foreach (var inner in extension.Key is "x-swarmnet" or "x-swarm" ? extension.Entries : [])
        {
            Report(inner, LabelRegistry.FindMeant(inner.IsExtension ? inner.Key : "x-" + inner.Key), extension.Node.HasAnchor);
        }
    }

    /// <summary>Only warns: the manager refuses a slip, because it knows which labels are stored already.</summary>
    public void CheckLabels(Option labels, LabelTargets target)
    {
        foreach (var label in labels.Entries)
        {
            // The manager also judges the values.
            if (LabelRegistry.Find(label.Key)?.Targets.HasFlag(target) != true
                && LabelRegistry.Warnings(target, [new(label.Key, label.Text ?? "")]).FirstOrDefault() is { } warning)
            {
                sources.Warn(label.At, $"{labels.Path}: {warning}");
            }
        }
    }

    /// <summary>For a mapping in which none of our names has an effect, such as a volume's labels.</summary>
    public void CheckForeign(Option pairs)
    {
        foreach (var key in pairs.Keys)
        {
            if (LabelRegistry.FindMeant(key) is { } meant)
            {
                sources.Warn(pairs.Node![key]!.KeyAt, $"{pairs.Path}.{key} has no effect here: {PlaceOf(meant)}");
            }
        }
    }

    /// <summary>Whether a key is misspelt, or lacks its last word.</summary>
    private static bool Resembles(string written, string key) =>
        Spelling.Distance(written[..Math.Min(written.Length, 32)], key) <= 3 || written.TrimEnd('s') == key[..key.LastIndexOf('-')];

    private static string PlaceOf(LabelDefinition label)
    {
        var places = string.Join(", or ", new[]
        {
            (label.Targets & (LabelTargets.Service | LabelTargets.Container)) != 0 ? "directly under a service's \"deploy\"" : null,
            label.Targets.HasFlag(LabelTargets.Network) ? "under a network of the top-level \"networks\"" : null,
        }.OfType<string>());
        return label.ComposeKey is { } key ? $"write \"{key}\" {places}, with {label.Expected}"
            : label.Targets.HasFlag(LabelTargets.Service) ? $"set {label} under a service's \"deploy.labels\""
            : label.Targets.HasFlag(LabelTargets.Container) ? $"set {label} under a service's \"labels\""
            : $"{label} is a label of nodes or of the swarm, which a stack does not change";
    }

    private void Report(Option option, LabelDefinition? meant, bool isAnchor)
    {
        if (meant is { IsProtection: true } && !isAnchor && option.Path.Split('.')[0] is "services" or "networks")
        {
            throw option.Error($"this would protect nothing: {PlaceOf(meant)}");
        }

        if (meant is not null)
        {
            sources.Warn(option.At, $"{option.Path} is ignored: {PlaceOf(meant)}");
        }
    }
}
