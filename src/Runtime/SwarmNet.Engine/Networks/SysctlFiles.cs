namespace SwarmNet.Engine.Networks;

/// <summary>Reads what a host's configuration sets at each boot, as sysctl.d(5) describes it.</summary>
internal static class SysctlFiles
{
    // A file in an earlier folder replaces those of its name in the later ones.
    private static readonly string[] _folders = ["etc", "run", "usr/local/lib", "usr/lib", "lib"];

    /// <summary>The last value that any of these names gets; null if none is set.</summary>
    public static string? ValueOf(string[] names, string root = "/")
    {
        var files = _folders.Select(folder => Path.Combine(root, folder, "sysctl.d")).Where(Directory.Exists)
            .SelectMany(folder => Directory.GetFiles(folder, "*.conf")).DistinctBy(Path.GetFileName)
            .OrderBy(Path.GetFileName, StringComparer.Ordinal).Append(Path.Combine(root, "etc", "sysctl.conf"));
        return files.SelectMany(LinesOf).Select(line => line.Split('=', 2, StringSplitOptions.TrimEntries))
            .LastOrDefault(parts => parts.Length == 2 && names.Contains(parts[0].TrimStart('-').Replace('/', '.')))?[1];
    }

    /// <summary>Distributions ship a link to <c>sysctl.conf</c>, also without that file.</summary>
    private static string[] LinesOf(string file)
    {
        try
        {
            return File.ReadAllLines(file);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return [];
        }
    }
}
