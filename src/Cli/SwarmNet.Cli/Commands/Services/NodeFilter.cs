using Docker.DotNet.Models;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary>Which nodes may get a task of a service. A constraint that this cannot judge rules out no node. Pure.</summary>
internal static class NodeFilter
{
    private const string LabelPrefix = "node.labels.";

    public static bool MayRun(Json node, ServiceSpec spec) =>
        node.Text("Status", "State") != "down" && node.Text("Spec", "Availability") != "drain"
        && (spec.TaskTemplate?.Placement?.Constraints ?? []).All(constraint => Meets(node, constraint));

    private static bool Meets(Json node, string constraint)
    {
        var isEquality = constraint.Contains("==", StringComparison.Ordinal);
        if (constraint.Split(isEquality ? "==" : "!=", 2, StringSplitOptions.TrimEntries) is not [var key, var wanted])
        {
            return true;
        }

        var value = key switch
        {
            "node.id" => node.Text("ID"),
            "node.hostname" => node.Text("Description", "Hostname"),
            "node.role" => node.Text("Spec", "Role"),
            _ when key.StartsWith(LabelPrefix, StringComparison.Ordinal) => node.Text("Spec", "Labels", key[LabelPrefix.Length..]),
            _ => null,
        };
        return value is null || value.Equals(wanted, StringComparison.OrdinalIgnoreCase) == isEquality;
    }
}
