namespace SwarmNet.Features.Deployments;

/// <summary>The volumes of a restore that was given up after it had replaced one.</summary>
internal sealed record MixedVolumes
{
    /// <summary>The flag with which a user goes on with them.</summary>
    public const string Flag = "accept-mixed-volumes";

    public const string Choices = $"restore all of it again with --replace, or pass --{Flag} to swarm up or swarm stack deploy";

    /// <summary>They have the archive's data.</summary>
    public List<string> Replaced { get; set; } = [];

    /// <summary>Their node was asked to replace them, and has not answered.</summary>
    public List<string> Uncertain { get; set; } = [];

    /// <summary>They have the data from before the restore.</summary>
    public List<string> Untouched { get; set; } = [];

    public IEnumerable<string> Changed() => Replaced.Concat(Uncertain);

    public IEnumerable<string> Names() => Changed().Concat(Untouched);

    /// <summary>The state after a later restore was given up too.</summary>
    public MixedVolumes Then(MixedVolumes later) => new()
    {
        Replaced = [.. Replaced.Union(later.Replaced)],
        Uncertain = [.. Uncertain.Union(later.Uncertain).Except(Replaced).Except(later.Replaced)],
        Untouched = [.. Untouched.Union(later.Untouched).Except(Changed()).Except(later.Changed())],
    };

    /// <summary>The same with other names, and without the volumes that get none.</summary>
    public MixedVolumes Renamed(Func<string, string?> nameOf) => new()
    {
        Replaced = [.. Replaced.Select(nameOf).OfType<string>().Distinct()],
        Uncertain = [.. Uncertain.Select(nameOf).OfType<string>().Distinct()],
        Untouched = [.. Untouched.Select(nameOf).OfType<string>().Distinct()],
    };

    /// <summary>The predicate of a sentence about a stack or an archive.</summary>
    public string Describe()
    {
        (string State, List<string> Names)[] groups =
            [("replaced", Replaced), ("perhaps replaced", Uncertain), ("not replaced", Untouched)];
        var lists = groups.Where(group => group.Names.Count > 0)
            .Select(group => $"{group.State}: {Wording.Plain(Wording.Names(group.Names))}");
        return $"has volumes that may be of two times, because a restore was given up ({string.Join("; ", lists)})";
    }
}
