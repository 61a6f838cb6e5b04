using SwarmNet.Grammar;

namespace SwarmNet.Cli.Specs;

/// <summary>One side of <c>cp</c>.</summary>
/// <param name="Container">Null for this machine.</param>
/// <param name="Path">There; <c>-</c> for an archive on a standard stream.</param>
internal sealed record CopyPath(string? Container, string Path)
{
    /// <summary>Reads <c>container:path</c>. A path of this machine that has a colon begins with <c>/</c> or <c>.</c>.</summary>
    public static CopyPath Parse(string text)
    {
        var colon = text.IndexOf(':', StringComparison.Ordinal);
        return colon <= 0 || text[0] == '.' || LocalPath.IsAbsolute(text)
            ? new CopyPath(null, LocalPath.Normal(text))
            : new CopyPath(text[..colon], text[(colon + 1)..]);
    }

    /// <summary>The name of what is at a path, as archives begin with it: <c>.</c> for the contents of a folder (<c>folder/.</c>).</summary>
    public static string NameOf(string path)
    {
        var trimmed = path.TrimEnd('/');
        return trimmed.Length == 0 ? "." : trimmed[(trimmed.LastIndexOf('/') + 1)..];
    }

    /// <summary>The folder that a path is in.</summary>
    public static string FolderOf(string path)
    {
        var slash = path.TrimEnd('/').LastIndexOf('/');
        return slash < 0 ? "." : slash == 0 || (slash == 2 && LocalPath.HasDrive(path)) ? path[..(slash + 1)] : path[..slash];
    }
}
