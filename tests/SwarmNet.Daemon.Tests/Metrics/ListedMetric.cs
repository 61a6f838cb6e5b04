namespace SwarmNet.Daemon.Tests;

/// <summary>A line of <c>packaging/metrics.txt</c>, which says what the columns are.</summary>
internal sealed record ListedMetric(string Section, string Name, string Type, bool IsRare, string[] Labels, string[] By, string Meaning)
{
    public static string Repository { get; } = FindRepository(AppContext.BaseDirectory);

    public static IReadOnlyList<ListedMetric> All { get; } = [.. Read()];

    private static IEnumerable<ListedMetric> Read()
    {
        var section = "";
        foreach (var line in File.ReadLines(Path.Combine(Repository, "packaging/metrics.txt")).Where(line => line is not ("" or ['#', ..])))
        {
            if (line is ['[', .. var title, ']'])
            {
                section = title;
                continue;
            }

            var columns = line.Split('|', StringSplitOptions.TrimEntries);
            var labels = columns[2].Split(' ', StringSplitOptions.RemoveEmptyEntries);
            yield return new ListedMetric(
                section, columns[0], columns[1].TrimEnd('?'), columns[1].EndsWith('?'), [.. labels.Select(l => l.TrimStart('*'))], [.. labels.Where(l => l[0] == '*').Select(l => l[1..])], columns[3]);
        }
    }

    private static string FindRepository(string folder) => File.Exists(Path.Combine(folder, "SwarmNet.sln")) ? folder : FindRepository(Path.GetDirectoryName(folder)!);
}
