using System.IO.Enumeration;
using System.Text.RegularExpressions;

namespace SwarmNet.Engine.Networks;

/// <summary>Reads what a host's configuration sets at each boot, as sysctl.d(5) describes it.</summary>
internal static partial class SysctlFiles
{
    // A file in an earlier folder replaces those of its name in the later ones.
    private static readonly string[] _folders = ["etc", "run", "usr/local/lib", "usr/lib", "lib"];

    /// <summary>
    /// Whether the last assignment to any of these names turns a switch on. One with the name itself wins over a pattern. A value that the
    /// kernel would refuse turns nothing on.
    /// </summary>
    public static bool TurnsOn(string[] names, string root = "/")
    {
        var files = _folders.Select(folder => Path.Combine(root, folder, "sysctl.d")).Where(Directory.Exists)
            .SelectMany(folder => Directory.GetFiles(folder, "*.conf")).DistinctBy(Path.GetFileName)
            .OrderBy(Path.GetFileName, StringComparer.Ordinal).Append(Path.Combine(root, "etc", "sysctl.conf"));
        var lines = files.SelectMany(LinesOf).Select(line => line.Split('=', 2, StringSplitOptions.TrimEntries))
            .Select(parts => (Name: parts[0].TrimStart('-').Replace('/', '.'), Value: parts.ElementAtOrDefault(1))).ToList();

        // "-NAME" without a value only exempts that name from patterns.
        var unnamed = names.Except(lines.Select(line => line.Name)).ToList();
        var last = lines.FindLast(line => line.Value is not null
            && (names.Contains(line.Name) || unnamed.Exists(name => FileSystemName.MatchesSimpleExpression(line.Name, name))));
        return NotZero().IsMatch(last.Value ?? "");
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

    // The kernel reads a number as C does, and ignores what follows a blank (kernel/sysctl.c, proc_get_long).
    [GeneratedRegex(@"\A-?([1-9][0-9]*|0+[1-7][0-7]*|0[xX]0*[1-9a-fA-F][0-9a-fA-F]*)(\s|\z)")]
    private static partial Regex NotZero();
}
