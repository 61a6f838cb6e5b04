using SwarmNet.Compose.Yaml;
using SwarmNet.Grammar;

namespace SwarmNet.Compose.Loading;

/// <summary>What the values of one file are relative to.</summary>
/// <param name="Sources">Of the whole reading.</param>
/// <param name="Folder">Absolute; where its paths start.</param>
/// <param name="Variables">A variable's value, or null.</param>
internal sealed record Scope(Sources Sources, string Folder, Func<string, string?> Variables)
{
    /// <summary>The variable whose value is being read, if that may be a password. Warnings then name it, and no part of it.</summary>
    public string? ConfidentialName { get; init; }

    /// <summary>Whether a value may have a variable in it that is to stay.</summary>
    public bool IsUnresolved(Node node) => Sources.Options.SkipInterpolation && node.Text?.Contains('$', StringComparison.Ordinal) == true;

    /// <summary>An absolute path. One that is so already stays as it is written: it may be a path on other hosts.</summary>
    public string Resolve(string path, SourcePosition at)
    {
        path = LocalPath.Normal(path);
        if (path is "~" or ['~', '/', ..])
        {
            var home = (OperatingSystem.IsWindows() ? Variables("USERPROFILE") : null) ?? Variables("HOME");
            path = (home ?? throw new ComposeException(at, "~ stands for the variable HOME, which is not set")) + path[1..];
        }

        return path.Length is 0 or > 4096 || path.Contains('\0', StringComparison.Ordinal) ? throw new ComposeException(at, "expected a path of 1 to 4096 characters")
            : path[0] == '/' ? path : Path.TrimEndingDirectorySeparator(LocalPath.Full(path, Folder));
    }

    /// <summary>The same for another file's folder.</summary>
    public Scope Beside(string file) => this with { Folder = LocalPath.Parent(file) ?? file };

    /// <summary>With further variables, which lose against those that are set.</summary>
    public Scope WithDefaults(Func<string, string?> defaults) => this with { Variables = name => Variables(name) ?? defaults(name) };
}
