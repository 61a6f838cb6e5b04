namespace SwarmNet.Dns;

/// <summary>A zone file that was read from disk, and the limits of what it includes.</summary>
internal sealed class ZoneSource
{
    private const int MaxDepth = 8;
    private const int MaxIncludes = 1000;

    private readonly ZoneSource _first;
    private readonly int _depth;
    private int _includes;

    private ZoneSource(string name, ZoneSource? parent) =>
        (Name, Text, _first, _depth) = (name, File.ReadAllText(name), parent?._first ?? this, (parent?._depth + 1) ?? 0);

    public string Name { get; }

    public string Text { get; }

    public static ZoneSource Open(string path) => new(path, null);

    /// <exception cref="FormatException">The file cannot be read, or is one too many.</exception>
    public ZoneSource Include(string path)
    {
        if (_depth == MaxDepth || ++_first._includes > MaxIncludes)
        {
            throw new FormatException($"at most {MaxIncludes} files may be included, {MaxDepth} deep: does {path} include itself?");
        }

        try
        {
            return new(Path.Combine(Path.GetDirectoryName(Name) ?? "", path), this);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new FormatException($"{path} cannot be included: {error.Message}", error);
        }
    }
}
