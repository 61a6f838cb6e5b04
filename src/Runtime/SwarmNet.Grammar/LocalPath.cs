namespace SwarmNet.Grammar;

/// <summary>
/// Paths of this machine, always with forward slashes, such as <c>C:/src/shop</c>. Windows accepts that spelling and git prints it, so
/// other code knows one separator. On other systems, these methods are those of <see cref="Path"/>.
/// </summary>
internal static class LocalPath
{
    public static StringComparison Comparison =>
        OperatingSystem.IsWindows() ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;

    public static StringComparer Comparer => StringComparer.FromComparison(Comparison);

    /// <summary>Whether this is Windows, and the text starts like <c>C:\</c> or <c>C:/</c>.</summary>
    public static bool HasDrive(string? text) =>
        OperatingSystem.IsWindows() && text is [var letter, ':', '/' or '\\', ..] && char.IsAsciiLetter(letter);

    public static bool IsAbsolute(string path) => Normal(path).StartsWith('/') || HasDrive(path);

    /// <summary>On Windows, the path with forward slashes and a capital drive letter.</summary>
    public static string Normal(string path)
    {
        var slashed = path.Replace(Path.DirectorySeparatorChar, '/');
        return HasDrive(slashed) ? char.ToUpperInvariant(slashed[0]) + slashed[1..] : slashed;
    }

    public static string Full(string path) => Normal(Path.GetFullPath(path));

    /// <summary>A path that starts with one slash gets no drive, because it may be that of a node.</summary>
    public static string Full(string path, string start)
    {
        if (!OperatingSystem.IsWindows())
        {
            return Path.GetFullPath(path, start);
        }

        var whole = Normal(IsAbsolute(path) ? path : Path.Join(start, path));
        return whole is "/" or ['/', not '/', ..] ? UnixPath.Full(whole) : Full(whole);
    }

    public static string Join(string? folder, string? name) => Normal(Path.Join(folder, name));

    public static string? Parent(string path) => Path.GetDirectoryName(path) is { } parent ? Normal(parent) : null;

    public static string Relative(string start, string path) => Normal(Path.GetRelativePath(start, path));

    /// <summary>Splits <c>SOURCE:TARGET:OPTIONS</c>. A letter is a drive, and not a volume, only if two paths follow it.</summary>
    public static string[] SplitMount(string text) => HasDrive(text) && text.Split(':') is [var drive, var path, ['/', ..], ..] parts
        ? [$"{drive}:{path}", .. parts[2..]]
        : text.Split(':');
}
