using System.Text.RegularExpressions;
using SwarmNet.Engine.Volumes;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Features.Projects;

/// <summary>The volumes of a stack that <c>down -v</c> or <c>up -V</c> means. It never has the volume of a relative path. Pure.</summary>
internal sealed partial record VolumeSelection(string Stack)
{
    /// <summary>The services that stop, by their names in the swarm. Their anonymous volumes are meant.</summary>
    public IReadOnlyList<string> Services { get; init; } = [];

    /// <summary>The named volumes that the project declares as its own. A name may have the template for a task's slot.</summary>
    public IReadOnlyList<string> Names { get; init; } = [];

    /// <summary>The volumes that the project declares as external.</summary>
    public IReadOnlyList<string> External { get; init; } = [];

    /// <summary>Every other volume with the stack's label is meant too.</summary>
    public bool IsWhole { get; init; }

    /// <summary>Whether a volume is meant, unless its labels say that it is another stack's.</summary>
    public bool Declares(string volume)
    {
        if (Excludes(volume))
        {
            return false;
        }

        var slots = Number().Matches(volume).Select(number => number.Value).DefaultIfEmpty("");
        return slots.Any(slot => Names.Any(name => ProjectVolumeNames.OfSlot(name, slot) == volume))
            || Services.Any(service => ProjectVolumeNames.IsAnonymousOf(Stack, service, volume));
    }

    public bool Excludes(string volume) => External.Contains(volume) || SetAsideNames.Matches(volume)
        || ProjectVolumeNames.IsOldCopy(volume) || ProjectVolumeNames.PathOf(Stack, volume) is not null
        || AnchorNames.Matches(volume);

    [GeneratedRegex("[0-9]+")]
    private static partial Regex Number();
}
