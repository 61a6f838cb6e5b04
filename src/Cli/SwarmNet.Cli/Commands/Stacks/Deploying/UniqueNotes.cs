namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>Prints each note once, although a command may plan several times.</summary>
internal sealed class UniqueNotes(TextWriter output)
{
    private readonly HashSet<string> _written = [];

    public void Write(string text)
    {
        if (_written.Add(text))
        {
            output.WriteLine(text);
        }
    }
}
