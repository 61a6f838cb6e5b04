namespace SwarmNet.Grammar;

/// <summary>Paths of containers and nodes, which mean the same on whatever system they are read.</summary>
internal static class UnixPath
{
    /// <summary>An absolute path without dots and doubled slashes. It keeps a slash at its end.</summary>
    public static string Full(string path, string start = "/")
    {
        var whole = path.StartsWith('/') ? path : path.Length == 0 ? start : $"{start}/{path}";
        if (whole.Contains('\0', StringComparison.Ordinal))
        {
            throw new FormatException("a path has a zero byte");
        }

        List<string> names = [];
        foreach (var name in whole.Split('/').Where(name => name is not ("" or ".")))
        {
            if (name != "..")
            {
                names.Add(name);
            }
            else if (names.Count > 0)
            {
                names.RemoveAt(names.Count - 1);
            }
        }

        return "/" + string.Join('/', names) + (names.Count > 0 && whole.EndsWith('/') ? "/" : "");
    }

    /// <summary>The same without a slash at its end.</summary>
    public static string Clean(string path, string start = "/") => "/" + Full(path, start).Trim('/');
}
