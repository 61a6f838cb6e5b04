namespace SwarmNet.Compose;

/// <summary>A place in a file.</summary>
/// <param name="File">Relative to the working directory when it is below that, else absolute; null for what stands in no file.</param>
/// <param name="Line">From 1; 0 for the file as a whole.</param>
/// <param name="Column">From 1, in UTF-16 code units.</param>
public readonly record struct SourcePosition(string? File, int Line, int Column)
{
    /// <summary><c>file:line:column</c>, as editors follow it.</summary>
    public override string ToString() => Line == 0 ? File ?? "" : $"{File}:{Line}:{Column}";
}
