using SwarmNet.Features.FileSets;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>Copies the members below one folder of an archive into another folder of another one. None can lead outside.</summary>
internal sealed class TarTree(string from, string to, Stream target)
{
    private string? _openFolder;

    public static bool IsPlain(string path) => path.Split('/').All(name => name is not ("" or "." or ".."));

    /// <summary>Each folder must come before its content, so that nothing is written through a link.</summary>
    public void Copy(TarMember member)
    {
        var isInFolder = _openFolder is null ? member.Name == from && member.Type == ArchiveEntryType.Directory
            : member.Name != from && FileManifests.IsWithin(_openFolder, FileManifests.ParentOf(member.Name));
        if (!isInFolder)
        {
            throw Outside(member.Name);
        }

        _openFolder = member.Type == ArchiveEntryType.Directory ? member.Name : FileManifests.ParentOf(member.Name);
        member.CopyTo(target, Rename);
    }

    /// <summary>For a tree that has only regular files, and names no folders.</summary>
    public void CopyFile(TarMember member) =>
        (member.Type == ArchiveEntryType.File && member.Name != from ? member : throw Outside(member.Name)).CopyTo(target, Rename);

    private static InvalidDataException Outside(string path) => new($"the path {path} leads outside its folder");

    private string Rename(string path)
    {
        if (path == from)
        {
            return to;
        }

        var prefix = from == "" ? "" : from + "/";
        return path.StartsWith(prefix, StringComparison.Ordinal) && IsPlain(path[prefix.Length..])
            ? FileManifests.Join(to, path[prefix.Length..])
            : throw Outside(path);
    }
}
