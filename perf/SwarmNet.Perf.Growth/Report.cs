using System.Globalization;
using System.Text;

namespace SwarmNet.Perf.Growth;

/// <summary>Puts a subject's picture into <c>docs/images</c>, and it and its table between the subject's marks in <c>perf/README.md</c>.</summary>
internal static class Report
{
    /// <returns>The table.</returns>
    public static string Write(string root, Subject subject, int[] sizes, List<Curve> curves)
    {
        string path = Path.Combine(root, "perf", "README.md"), picture = $"docs/images/growth-{subject.Name}.svg";
        string readme = File.ReadAllText(path), begin = $"<!-- growth {subject.Name} -->\n";
        int start = readme.IndexOf(begin, StringComparison.Ordinal), end = start < 0 ? -1 : readme.IndexOf("<!-- end -->", start, StringComparison.Ordinal);
        if (end < 0)
        {
            throw new InvalidOperationException($"{path} has no place for the table: it is between the lines {begin.Trim()} and <!-- end -->.");
        }

        string machine = $"{DateTime.UtcNow:yyyy-MM-dd}, {Environment.ProcessorCount} processors, kernel {Environment.OSVersion.Version.ToString(2)}";
        string table = Table(subject, sizes, curves);
        File.WriteAllText(Path.Combine(root, picture), new Picture(subject, sizes, curves).Draw(machine));
        File.WriteAllText(path, $"{readme[..start]}{begin}![{subject.Title}; {machine}](../{picture})\n\n{table}\n{readme[end..]}");
        return table;
    }

    /// <summary>Two significant digits, which is what two runs have in common, in the unit that fits.</summary>
    public static string Time(double seconds)
    {
        double rounded = double.Parse(seconds.ToString("e1", CultureInfo.InvariantCulture), CultureInfo.InvariantCulture);
        (double value, string unit) = rounded >= 1 ? (rounded, "s") : rounded >= 1e-3 ? (rounded * 1e3, "ms") : (rounded * 1e6, "µs");
        return $"{value:0.##} {unit}";
    }

    private static string Table(Subject subject, int[] sizes, List<Curve> curves)
    {
        var table = new StringBuilder();
        Row([subject.Name, .. sizes.Select(static size => $"{size:#,0}"), "exponent"]);
        Row(["---", .. Enumerable.Repeat("---:", sizes.Length + 1)]);
        foreach (Curve curve in curves.OrderBy(static curve => curve.Cost))
        {
            Dictionary<int, double> points = curve.Points.ToDictionary();
            Row([$"{subject.TitleOf(curve.Cost)}: {curve.Name}", .. sizes.Select(size => points.TryGetValue(size, out double seconds) ? Time(seconds) : "–"), $"{curve.Exponent:0.0;-0.0;0.0}"]);
        }

        return table.ToString();

        void Row(string[] cells) => table.Append("| ").AppendJoin(" | ", cells).Append(" |\n");
    }
}
