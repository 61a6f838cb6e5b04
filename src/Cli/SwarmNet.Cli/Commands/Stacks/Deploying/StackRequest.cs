namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>What a command asks of <see cref="StackPlanner"/> beyond its files.</summary>
/// <param name="ResolveImage"><c>always</c>, <c>changed</c>, <c>never</c> or <see cref="AsCompose"/>.</param>
/// <param name="Prune">Removes the services that the files no longer have.</param>
/// <param name="ResetScale">Undoes scaling by hand.</param>
internal sealed record StackRequest(string ResolveImage, bool Prune, bool ResetScale)
{
    /// <summary>A registry's digest stays until the files name another image, but a new image on the manager is an update.</summary>
    public const string AsCompose = "missing";

    /// <summary>The flag that a note offers for the services that the files lack; null for no such note.</summary>
    public string? PruneFlag { get; init; } = "--prune";

    /// <summary>Services that the files have although the stack may lack them. They are not pruned.</summary>
    public IReadOnlySet<string> Declared { get; init; } = new HashSet<string>();

    public bool StartsStopped { get; init; }

    /// <summary>The tags that mean what was last built, loaded or pulled on the manager.</summary>
    public IReadOnlySet<string> ManagerTags { get; init; } = new HashSet<string>();

    /// <summary>Whether every tag means that, as it does under Compose.</summary>
    public bool PrefersManager { get; init; }

    /// <summary>Whether a service keeps its image if no registry confirms that the manager's is newer.</summary>
    public bool NeverPulls { get; init; }

    /// <summary>The IDs of the images that were just built, by their familiar names.</summary>
    public IReadOnlyDictionary<string, string> Built { get; init; } = new Dictionary<string, string>();

    /// <summary>Set if the stack is a project, whose files and data are planned too.</summary>
    public IProjectRules? Project { get; init; }
}
