using System.Security.Cryptography;
using SwarmNet.Grammar;
using SwarmNet.Linux;

namespace SwarmNet.Features.Builds;

/// <summary>The files of a build context that are not ignored. No symbolic link is followed.</summary>
internal sealed class ContextFiles(string folder, IgnoreRules ignored, LocalFiles? files = null)
{
    private readonly LocalFiles _files = files ?? LocalFiles.Current;

    public string Folder => folder;

    /// <summary>Relative to the folder, and sorted. A folder comes before its content.</summary>
    public List<string> Paths => field ??= Walk("");

    private List<string> Links => field ??= Paths.FindAll(path => StatusOf(path)?.IsLink == true);

    /// <summary>A path from the root, without dots and without a slash at its end.</summary>
    public static string Absolute(string start, string path) => UnixPath.Clean(path, start);

    /// <summary>The pattern that matches only this path.</summary>
    public static string Literal(string path) => string.Concat(path.Select(c => c is '*' or '?' or '[' or '\\' ? $"\\{c}" : $"{c}"));

    /// <summary>32 hexadecimal digits that stand for the texts.</summary>
    public static string Hash(params IEnumerable<string> texts) =>
        Convert.ToHexStringLower(SHA256.HashData(PathEncoding.GetBytes(string.Join('\0', texts))), 0, 16);

    /// <summary>The paths that a pattern matches, and those below them.</summary>
    public List<string> Matching(string pattern) => Absolute("/", pattern) is not "/" and var path
        ? Paths.FindAll(new IgnoreRules([path]).Ignores)
        : Paths;

    /// <summary>The paths that a step can read through a pattern. A link on its way may lead to any of them.</summary>
    public List<string> Reachable(string pattern)
    {
        var names = Absolute("/", pattern).Split('/', StringSplitOptions.RemoveEmptyEntries);
        for (var depth = 1; depth <= names.Length; depth++)
        {
            var start = new IgnoreRules(["/" + string.Join('/', names[..depth])]);
            if (Links.Exists(link => link.AsSpan().Count('/') + 1 == depth && start.Ignores(link)))
            {
                return Paths;
            }
        }

        return Matching(pattern);
    }

    /// <summary>A digest of names, modes and contents. Times and owners do not count.</summary>
    public string Digest(IEnumerable<string> paths, Func<int, int>? mapMode = null) =>
        Hash(paths.Distinct().Select(path => Hash(path, $"{mapMode?.Invoke(ModeOf(path)) ?? ModeOf(path)}", Content(path))));

    private FileStatus? StatusOf(string path) => _files.StatusOf($"{folder}/{path}");

    private int ModeOf(string path) => StatusOf(path)?.Mode ?? 0;

    private string Content(string path)
    {
        if (StatusOf(path)?.IsRegular != true)
        {
            return _files.ReadLink($"{folder}/{path}") ?? "";
        }

        using var file = _files.OpenRead($"{folder}/{path}");
        return Convert.ToHexString(SHA256.HashData(file));
    }

    private List<string> Walk(string prefix)
    {
        var paths = new List<string>();
        foreach (var path in _files.List($"{folder}/{prefix}").Order(StringComparer.Ordinal).Select(name => prefix + name))
        {
            var isIgnored = ignored.Ignores(path);
            var below = StatusOf(path)?.IsFolder == true && !ignored.Prunes(path) ? Walk(path + "/") : [];
            if (!isIgnored || below.Count > 0)
            {
                paths.Add(path);
                paths.AddRange(below);
            }
        }

        return paths;
    }
}
