using Docker.DotNet.Models;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>
/// What <c>stack deploy</c> does differently from Docker Compose. Docker's swarm does the same, so <c>--strict</c> does not count these.
/// </summary>
internal static class ComposeHints
{
    public static IEnumerable<string> Of(StackSpec stack, bool hasChanges)
    {
        // A change in that file is just what the plan does not see.
        if (stack.SkippedOverride is { } file)
        {
            yield return $"warning: {file} is not read: name it with --compose-file, or deploy with swarm up";
        }

        List<ServiceSpec> free = hasChanges ? [.. stack.Services.Where(service => SpecParts.BoundNodeOf(service) is null)] : [];
        if (stack.Binds.Where(bind => bind.IsOfProject && free.Exists(one => one.Name == bind.Service)).ToList()
            is [var first, .. var others])
        {
            var count = others.Count > 0 ? $" and {others.Count} more" : "";
            yield return $"{first.Position}: warning: the project's files for the mount at {first.Target}{count} do not travel, "
                + "so a task on another host is rejected or finds other data: swarm up takes them along";
        }
    }
}
