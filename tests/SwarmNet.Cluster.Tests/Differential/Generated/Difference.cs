namespace SwarmNet.Cluster.Tests.Differential.Generated;

/// <summary>One value on which the engines disagree after a step. An absent value is empty.</summary>
/// <param name="Step">The step.</param>
/// <param name="Subject">The container, image, volume or network; empty for the step's own result and for events.</param>
/// <param name="Key">What of the subject differs.</param>
/// <param name="Docker">Docker's value.</param>
/// <param name="Ours">SwarmNet's value.</param>
internal sealed record Difference(Step Step, string Subject, string Key, string Docker, string Ours)
{
    /// <summary>The start of a status that is no success. Refusals differ only if ours blames the server for a bad request.</summary>
    public const string Refused = "refused";

    /// <summary>Differences of one kind probably have one cause.</summary>
    public string Kind => Subject.Length == 0 ? $"{Step.Verb} {Key}" : Key;

    /// <summary>Whether the engines are now in such different states that later steps would show nothing new.</summary>
    public bool Diverges => Key is "status" or "State.Status" or "unsettled" or "exists";

    /// <summary>Whether Docker refused the step.</summary>
    public bool IsRefused { get; init; }

    /// <summary>Whether SwarmNet did not have the subject before the step.</summary>
    public bool IsNew { get; init; }

    /// <summary>Whether SwarmNet lacks an object that Docker has. No other difference can explain that.</summary>
    public bool IsLoss => Key == "exists" && Ours.Length == 0;

    private bool IsSameRefusal => IsRefusal(Docker) && IsRefusal(Ours)
        && !(Docker.StartsWith($"{Refused} 400", StringComparison.Ordinal) && Ours.StartsWith($"{Refused} 5", StringComparison.Ordinal));

    public static string TextOf(Step step, bool isRefused) => $"{step}{(isRefused ? " (refused)" : "")}";

    /// <summary>The differences after a step. <paramref name="before"/> is what SwarmNet showed after the step before it.</summary>
    public static List<Difference> Between(Step step, Observation docker, Observation ours, Observation? before = null)
    {
        var isRefused = IsRefusal(docker.GetValueOrDefault(("", "status"), ""));
        var all = docker.Keys.Union(ours.Keys)
            .Select(key => new Difference(step, key.Subject, key.Key, docker.GetValueOrDefault(key, ""), ours.GetValueOrDefault(key, "")))
            .Where(one => one.Docker != one.Ours && !one.IsSameRefusal)
            .Select(one => (one.Key == "result" ? one.WithoutCommonItems() : one) with
            {
                IsRefused = isRefused,
                IsNew = before?.ContainsKey((one.Subject, "exists")) != true,
            })
            .OrderBy(one => one.Subject, StringComparer.Ordinal).ThenBy(one => one.Key, StringComparer.Ordinal).ToList();

        // The rest follows from these. The objects of an engine that has not settled were not read, so they are not lost.
        return all.Find(one => one.Key == "status") is { } status ? [status]
            : all.Find(one => one.Key == "unsettled") is { } unsettled ? [unsettled]
            : all.Exists(one => one.Diverges) ? all.FindAll(one => one.Diverges)
            : all.FindAll(one => !all.Exists(whole => one.Key.StartsWith(whole.Key + ".", StringComparison.Ordinal)));
    }

    public override string ToString() => $"{Key}: {Docker} => {Ours} after {TextOf(Step, IsRefused)}";

    private static bool IsRefusal(string value) => value.StartsWith(Refused, StringComparison.Ordinal);

    /// <summary>A known difference in a list looks the same whatever else the list has.</summary>
    private Difference WithoutCommonItems()
    {
        var (docker, ours) = (Docker.Split(", ").ToList(), Ours.Split(", ").ToList());
        docker.RemoveAll(ours.Remove);
        return this with { Docker = string.Join(", ", docker), Ours = string.Join(", ", ours) };
    }
}
