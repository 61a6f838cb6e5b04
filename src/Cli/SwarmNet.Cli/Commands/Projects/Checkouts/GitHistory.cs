using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using SwarmNet.Grammar;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Finds deployed files in a repository's history. That proves that git tracked them, where no record says so.</summary>
internal static class GitHistory
{
    private const int MaxCommits = 1000;
    private const int MaxVersionsOfFile = 10;

    /// <summary>The absolute paths of those that a commit has had with the same content.</summary>
    public static HashSet<string> Find(string top, string root, IReadOnlyList<FileEntry> files)
    {
        var git = new GitCommand(top, "--literal-pathspecs");
        var wanted = files.ToDictionary(entry => LocalPath.Join(root, entry.Path));
        var changes = git.Fields(
            "log", "-z", "--raw", "--root", "--format=", "--no-abbrev", "--no-renames", "--relative", "--no-show-signature",
            "--no-ext-diff", "--no-textconv", "--no-color", $"--max-count={MaxCommits}", "--", root) ?? [];

        // Each change is ":MODE MODE OLD NEW STATUS", followed by its path.
        var versions = changes.Chunk(2).Where(change => change.Length == 2 && wanted.ContainsKey(LocalPath.Join(top, change[1])))
            .SelectMany(change => change[0].Split(' ').Skip(2).Take(2),
                (change, blob) => (Path: LocalPath.Join(top, change[1]), Blob: blob))
            .Distinct().GroupBy(version => version.Path).SelectMany(group => group.Take(MaxVersionsOfFile)).ToList();
        var input = string.Concat(versions.Select(version => version.Blob + '\n'));
        if (versions.Count == 0 || git.Run(["cat-file", "--batch"], input, output => versions.ConvertAll(_ => ReadDigest(output)))
            is not (0, var digests))
        {
            return [];
        }

        return [.. versions.Select(version => version.Path).Where((path, i) => digests[i].SequenceEqual(DigestOf(wanted[path])))];
    }

    private static byte[] DigestOf(FileEntry entry) =>
        entry.Kind == FileEntry.Types.Kind.Link ? SHA256.HashData(Encoding.UTF8.GetBytes(entry.LinkTarget)) : entry.Sha256.ToByteArray();

    /// <summary>git-cat-file(1): "ID TYPE SIZE", the content and a line end; or "ID missing".</summary>
    private static byte[] ReadDigest(Stream output)
    {
        var header = new StringBuilder();
        while (output.ReadByte() is >= 0 and not '\n' and var next)
        {
            header.Append((char)next);
        }

        if (header.ToString().Split(' ') is not [_, _, var size])
        {
            return [];
        }

        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[16 << 10];
        for (var left = long.Parse(size, CultureInfo.InvariantCulture); left > 0; left -= buffer.Length)
        {
            var part = buffer.AsSpan(0, (int)Math.Min(left, buffer.Length));
            output.ReadExactly(part);
            hash.AppendData(part);
        }

        output.ReadByte();
        return hash.GetHashAndReset();
    }
}
