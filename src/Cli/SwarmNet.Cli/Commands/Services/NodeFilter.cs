using Docker.DotNet.Models;

namespace SwarmNet.Cli.Commands;

/// <summary>Which nodes may get a task of a service. A constraint that this cannot judge rules out no node. Pure.</summary>
internal static class NodeFilter
{
    private const string LabelPrefix = "node.labels.";

    public static bool MayRun(EngineNode node, ServiceSpec spec) =>
        node.State != "down" && node.Availability != "drain"
        && (spec.TaskTemplate?.Placement?.Constraints ?? []).All(constraint => Meets(node, constraint));

    private static bool Meets(EngineNode node, string constraint)
    {
        var isEquality = constraint.Contains("==", StringComparison.Ordinal);
        if (constraint.Split(isEquality ? "==" : "!=", 2, StringSplitOptions.TrimEntries) is not [var key, var wanted])
        {
            return true;
        }

        var value = key switch
        {
            "node.id" => node.ID,
            "node.hostname" => node.Hostname,
            "node.role" => node.Role,
            _ when key.StartsWith(LabelPrefix, StringComparison.Ordinal) => node.Labels.ValueOf(key[LabelPrefix.Length..]),
            _ => null,
        };
        return value is null || value.Equals(wanted, StringComparison.OrdinalIgnoreCase) == isEquality;
    }
}
