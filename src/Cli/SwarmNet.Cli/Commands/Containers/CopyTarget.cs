using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary>Where an archive is unpacked, and what its first name becomes: the rules of cp(1).</summary>
/// <param name="Folder">It is unpacked here.</param>
/// <param name="Name">The new name of what is copied; null for its own.</param>
internal sealed record CopyTarget(string Folder, string? Name)
{
    /// <param name="isFolderCopied">Whether a folder is copied, or something else.</param>
    /// <param name="target">The path to copy to.</param>
    /// <param name="isFolder">What is there: a folder, something else, or (null) nothing.</param>
    public static CopyTarget Find(bool isFolderCopied, string target, bool? isFolder)
    {
        if (isFolder == true)
        {
            return new CopyTarget(target, null);
        }

        if (isFolder == false && isFolderCopied)
        {
            throw new CliException("cannot copy directory");
        }

        return !isFolderCopied && (target.EndsWith('/') || CopyPath.NameOf(target) == ".") ? throw new CliException("no such directory")
            : new CopyTarget(CopyPath.FolderOf(target), CopyPath.NameOf(target));
    }

    /// <summary>The name of an archive's entry here.</summary>
    public string Rename(string entry)
    {
        var slash = entry.IndexOf('/', StringComparison.Ordinal);
        return Name is null ? entry : slash < 0 ? Name : Name + entry[slash..];
    }
}
