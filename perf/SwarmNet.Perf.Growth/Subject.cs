namespace SwarmNet.Perf.Growth;

/// <summary>One picture and its table.</summary>
/// <param name="Name">What is counted, in the plural: the word that chooses it, and the name of its picture.</param>
/// <param name="Title">The same for the reader.</param>
/// <param name="Review">What <see cref="Cost.Review"/> is here.</param>
/// <param name="Workloads">One colour each.</param>
internal sealed record Subject(string Name, string Title, string Review, IEnumerable<Workload> Workloads)
{
    public string TitleOf(Cost cost) => cost switch
    {
        Cost.Load => "all from nothing",
        Cost.Change => "one change",
        _ => Review,
    };
}
