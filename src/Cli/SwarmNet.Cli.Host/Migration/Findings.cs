namespace SwarmNet.Cli.Migration;

/// <summary>What the check has found.</summary>
internal sealed class Findings
{
    /// <summary>What the migration will do.</summary>
    public List<string> Effects { get; } = [];

    public List<string> Warnings { get; } = [];

    /// <summary>What would no longer work afterwards. <c>--force</c> accepts it.</summary>
    public List<string> Losses { get; } = [];

    /// <summary>What would make the migration fail.</summary>
    public List<string> Obstacles { get; } = [];

    public bool Allow(bool isForced) => Obstacles.Count == 0 && (isForced || Losses.Count == 0);

    public void Print(TextWriter output)
    {
        (string Title, List<string> Lines)[] sections =
        [
            ("On this host:", Effects), ("Warnings:", Warnings), ("Correct these, or accept them with --force:", Losses),
            ("Correct these first:", Obstacles),
        ];
        foreach (var (title, lines) in sections.Where(section => section.Lines.Count > 0))
        {
            output.WriteLine(title);
            lines.ForEach(line => output.WriteLine(Protocol.Printable.Of($"  {line}")));
            output.WriteLine();
        }
    }
}
