namespace SwarmNet.Features.Diagnostics.Why;

/// <summary>One cause of how something stands.</summary>
/// <param name="Subject">What it is about, such as <c>web.1, web.2</c>.</param>
/// <param name="Text">What is the matter. Never holds a task's output.</param>
/// <param name="Remedy">What would help, with commands in backquotes; empty when nothing is to be done.</param>
public sealed record Reason(string Subject, string Text, string Remedy = "")
{
    /// <summary>The commands of <see cref="Remedy"/>, the least destructive first.</summary>
    public IReadOnlyList<Remedy> Remedies => Diagnostics.Remedies.In(Remedy);

    /// <summary>The evidence: what each node has, the end of a log.</summary>
    public IReadOnlyList<string> Lines { get; init; } = [];

    /// <summary>It is worth knowing, but nothing is wrong now.</summary>
    public bool IsNote { get; init; }

    /// <summary>The id of a task whose log would tell more and is only on its node, as with stock engines; else empty.</summary>
    public string LogOf { get; init; } = "";
}
