using System.Text.Json.Nodes;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Compose;
using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;
using static SwarmNet.Features.Projects.StandbyCover;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>The setting that gives every service with a volume the labels of standby copies. A service's own labels win.</summary>
internal static class ProjectStandbys
{
    private static readonly Dictionary<string, LabelDefinition> s_labels = new()
    {
        ["every"] = KnownLabels.VolumeCopyEvery,
        ["failover"] = KnownLabels.VolumeFailover,
        ["max-loss"] = KnownLabels.VolumeMaxLoss,
        ["fence"] = KnownLabels.VolumeFence,
        ["freeze"] = KnownLabels.VolumeCopyFreeze,
    };

    /// <summary>False if the project does not have the setting.</summary>
    /// <param name="model">The project that the stack was made of.</param>
    /// <param name="stack">Its services, with their final mounts.</param>
    /// <param name="note">Is told of each service that stays unprotected.</param>
    public static bool Apply(JsonObject model, StackSpec stack, Action<string> note)
    {
        if (!model.ContainsKey(Key))
        {
            return false;
        }

        var labels = Read(model[Key]);
        foreach (var service in stack.Services.Where(service => CanCover(StoredSpecs.Of(service))))
        {
            labels.ForEach(label => service.Labels!.TryAdd(label.Name, label.Text));
        }

        var specs = stack.Services.Select(StoredSpecs.Of).ToList();
        foreach (var spec in specs)
        {
            if (Gap(spec, specs) is var (text, remedy))
            {
                note($"warning: {spec.Annotations.Name} {text}: {remedy}");
            }
        }

        return true;
    }

    private static List<(string Name, string Text)> Read(JsonNode? setting)
    {
        if (setting is not JsonObject entries || !entries.ContainsKey("every"))
        {
            throw new CliException($"{Key} needs the time between two copies, as in {{every: 1m, failover: 30s}}");
        }

        List<(string, string)> labels = [];
        foreach (var (key, value) in entries)
        {
            var label = s_labels.GetValueOrDefault(key)
                ?? throw new CliException($"{Key} has no key \"{key}\": expected {string.Join(", ", s_labels.Keys)}");
            var text = YamlSwitch.LabelText(label, value?.ToString() ?? "");
            if (!label.Accepts(text))
            {
                throw new CliException($"{Key}.{key}: expected {label.Expected}");
            }

            labels.Add((label.Name, text));
        }

        return labels;
    }
}
