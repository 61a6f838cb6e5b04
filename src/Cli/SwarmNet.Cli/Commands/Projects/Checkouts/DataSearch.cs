using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar;
using SwarmNet.Portable;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Why a part of a writable path is not sent. All but the first are guesses.</summary>
internal enum DataReason
{
    Answered,
    Ignored,
    Database,
    Large,
    Unreadable,
}

/// <summary>Finds what is or looks like data in a writable path of a project. It reads no more of a file than its first bytes.</summary>
/// <param name="root">Where the path is on this machine.</param>
/// <param name="git">What git knows there.</param>
internal sealed class DataSearch(string root, IGitFolder git)
{
    public const long LargeBytes = 100 << 20;
    public const int LargeCount = 20_000;

    // A folder with so many is one of uploads or the like.
    private const int ManyDataFiles = 100;

    // More paths than this would not fit into a manifest one by one.
    private const int MaxDataPaths = 10_000;

    private readonly SortedDictionary<string, DataReason> _found = new(StringComparer.Ordinal);

    public DataPaths Answers { get; init; } = new(null);

    /// <summary>Whether a path is a plain mirror, in which nothing is guessed.</summary>
    public Func<string, bool> IsMirror { get; init; } = _ => false;

    /// <summary>The paths that must be reached even inside data, because the user has asked for them.</summary>
    public IEnumerable<string> Mirrors { get; init; } = [];

    /// <summary>The paths that are not looked at.</summary>
    public HashSet<string> Skipped { get; init; } = [];

    /// <summary>The paths that the swarm has from the project. Null at the first deployment, whose guesses become a question.</summary>
    public IReadOnlyDictionary<string, Protocol.FileEntry>? Deployed { get; init; }

    private HashSet<string> AboveRequests => field ??= [.. Answers.Sent.Concat(Mirrors).SelectMany(FileManifests.Ancestry)];

    public static string Describe(DataReason reason) => reason switch
    {
        DataReason.Answered => "it was data before",
        DataReason.Ignored => "git ignores it",
        DataReason.Database => "it is a database",
        DataReason.Large => "it is large",
        _ => "you may not read it",
    };

    /// <summary>Whether a file is there only to make git keep its folder.</summary>
    public static bool IsPlaceholder(string path) => Path.GetFileName(path) is ".gitkeep" or ".gitignore" or ".keep";

    /// <summary>The paths, each with the reason. None is below another.</summary>
    public SortedDictionary<string, DataReason> Run()
    {
        var isIgnored = FileManifests.Ancestry(root).Any(git.IsIgnored);
        var rest = Search("", isIgnored ? DataReason.Ignored : null);
        var mayBeLarge = Deployed?.Values.Any(entry => entry.SizeBytes > 0) == true || IsRequested("");
        if (!mayBeLarge && (rest.Bytes > LargeBytes || rest.Count > LargeCount))
        {
            _found.Clear();
            if (Search("", DataReason.Large) is { Bytes: > FileManifests.MaxContentBytes } or { Count: > FileManifests.MaxEntries })
            {
                Mark("", DataReason.Large, isParent: true);
            }
        }

        return _found;
    }

    private static bool IsSqlite(string path)
    {
        var suffix = Array.Find(DatabaseFiles.SqliteSuffixes, suffix => path.EndsWith(suffix, StringComparison.Ordinal)) ?? "";
        if (SourceFiles.Current.StatusOf(path[..^suffix.Length]) is not { IsRegular: true })
        {
            return false;
        }

        using var file = SourceFiles.Current.OpenRead(path[..^suffix.Length]);
        Span<byte> start = stackalloc byte[DatabaseFiles.SqliteHeader.Length];
        return start[..file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)].SequenceEqual(DatabaseFiles.SqliteHeader);
    }

    private IReadOnlyList<string> List(string path) => SourceFiles.Current.List(LocalPath.Join(root, path));

    private bool IsRequested(string path) => Answers.Sent.Contains(path) || IsMirror(path);

    private bool IsTracked(string path) => git.Tracked?.Contains(LocalPath.Join(root, path)) == true;

    /// <param name="path">What to look at.</param>
    /// <param name="around">What was guessed about a folder above it.</param>
    private Rest Search(string path, DataReason? around)
    {
        try
        {
            var file = Skipped.Contains(path) ? null : SourceFiles.Current.StatusOf(LocalPath.Join(root, path));
            if (file is null)
            {
                return default;
            }

            if (Answers.Contains(path))
            {
                return file.IsFolder && AboveRequests.Contains(path) ? SearchBelow(path, null) : Mark(path, DataReason.Answered);
            }

            return file.IsFolder ? SearchFolder(path, around) : SearchFile(path, file.Size, around);
        }
        catch (Exception error) when (LocalFiles.IsDenied(error))
        {
            return Mark(path, DataReason.Unreadable, isParent: true);
        }
    }

    private DataReason? GuessByName(string path, DataReason? around)
    {
        if (around == DataReason.Ignored || git.IsIgnored(LocalPath.Join(root, path)))
        {
            return DataReason.Ignored;
        }

        return DatabaseFiles.Names.Contains(Path.GetFileName(LocalPath.Join(root, path))) ? DataReason.Database : null;
    }

    private Rest SearchFile(string path, long size, DataReason? around)
    {
        var sent = new Rest(size, Count: 1, HasFiles: !IsPlaceholder(path));
        if (IsRequested(path))
        {
            return sent;
        }

        var own = GuessByName(path, around) ?? (IsSqlite(LocalPath.Join(root, path)) ? DataReason.Database : null);
        if (size > LargeBytes)
        {
            return Mark(path, own ?? DataReason.Large);
        }

        // Only the first deployment's question is about tracked files too.
        if (own is { } reason && (Deployed is null || !IsTracked(path)))
        {
            return Mark(path, reason);
        }

        return around is null || IsOfProject(path) ? sent : Mark(path, around.Value);
    }

    private Rest SearchFolder(string path, DataReason? around)
    {
        if (IsRequested(path))
        {
            return SearchBelow(path, null) with { HasFiles = true };
        }

        var guess = GuessByName(path, around);
        var marker = guess is not null ? null : List(path).Intersect(DatabaseFiles.FolderMarkers)
            .Select(name => FileManifests.Join(path, name))
            .FirstOrDefault(one => !git.IsIgnored(LocalPath.Join(root, one)));
        guess ??= marker is null ? around : DataReason.Database;
        var isCommittedDatabase = Deployed is null && marker is not null && IsTracked(marker);
        var hasProjectFiles = IsTracked(path) || (guess is not (null or DataReason.Ignored) && HasDeployedFiles(path));
        if (guess is { } reason && !AboveRequests.Contains(path) && (isCommittedDatabase || !hasProjectFiles))
        {
            return Mark(path, reason);
        }

        var before = _found.Count;
        var rest = SearchBelow(path, guess);
        var count = _found.Count - before;
        var isAllData = !rest.HasFiles && count > (guess is null ? ManyDataFiles : 0);
        return Deployed is null && !AboveRequests.Contains(path) && (isAllData || count > MaxDataPaths)
            ? Mark(path, guess ?? DataReason.Ignored, isParent: true)
            : rest;
    }

    private Rest SearchBelow(string path, DataReason? around)
    {
        var sum = new Rest(0, Count: 1, HasFiles: false);
        foreach (var name in List(path).Where(name => name != ".git"))
        {
            var rest = Search(FileManifests.Join(path, name), around);
            sum = new(sum.Bytes + rest.Bytes, sum.Count + rest.Count, sum.HasFiles || rest.HasFiles);
        }

        return sum;
    }

    /// <summary>A guess about a folder does not reach the files that are known to be the project's.</summary>
    private bool IsOfProject(string path) => IsTracked(path) || Deployed?.ContainsKey(path) == true;

    private bool HasDeployedFiles(string folder) =>
        Deployed?.ContainsKey(folder) == true && Deployed.Keys.Any(path => path != folder && FileManifests.IsWithin(path, folder));

    private Rest Mark(string path, DataReason reason, bool isParent = false)
    {
        foreach (var below in isParent ? _found.Keys.Where(other => FileManifests.IsWithin(other, path)).ToList() : [])
        {
            _found.Remove(below);
        }

        _found[path] = reason;
        return default;
    }

    /// <summary>The size of what is no data, and whether that has files other than placeholders.</summary>
    private readonly record struct Rest(long Bytes, int Count, bool HasFiles);
}
