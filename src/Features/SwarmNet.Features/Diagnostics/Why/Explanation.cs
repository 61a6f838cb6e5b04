namespace SwarmNet.Features.Diagnostics.Why;

/// <summary>One page of reasons. Nodes and tasks have a say in its texts, so each is bounded and free of control characters.</summary>
public sealed class Explanation
{
    private const int MaxReasons = 20;

    internal Explanation(string type, string id, string name, string summary, IEnumerable<Reason> reasons)
    {
        var all = reasons.OrderBy(reason => reason.IsNote).ToList();
        if (all.Count > MaxReasons)
        {
            var rest = all[(MaxReasons - 1)..];
            all = [.. all[..(MaxReasons - 1)], new(Wording.List(rest.Select(reason => reason.Subject), 20), $"{rest.Count} more reasons", "ask for each by its name") { IsNote = rest[0].IsNote }];
        }

        (Type, Id, Name, Summary) = (type, id, Wording.Plain(name), Wording.Plain(summary));
        Reasons = all.ConvertAll(reason => reason with
        {
            Subject = Wording.Plain(reason.Subject),
            Text = Wording.Plain(reason.Text),
            Remedy = Wording.Plain(reason.Remedy),
            Lines = [.. reason.Lines.Select(Wording.Plain)],
        });
    }

    /// <summary><c>task</c>, <c>service</c>, <c>node</c>, <c>network</c>, <c>name</c> or <c>swarm</c>.</summary>
    public string Type { get; }

    /// <summary>The object's id; for a name that of the service that asks for it.</summary>
    public string Id { get; }

    /// <summary>The object's name.</summary>
    public string Name { get; }

    /// <summary>How it stands, in one line.</summary>
    public string Summary { get; }

    /// <summary>At most 20, notes last.</summary>
    public IReadOnlyList<Reason> Reasons { get; }

    /// <summary>There is nothing but notes.</summary>
    public bool IsHealthy => Reasons.All(reason => reason.IsNote);

    /// <summary>The same with one more reason, which comes first.</summary>
    public Explanation With(Reason reason) => new(Type, Id, Name, Summary, [reason, .. Reasons]);
}
