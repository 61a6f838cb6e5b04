namespace SwarmNet.Features.Bench.Reports;

/// <summary>One direction between two hosts in a <see cref="HostMatrix"/>.</summary>
/// <param name="Pair">The hosts.</param>
/// <param name="Rate">The median and range of its rounds; null if it was not measured.</param>
/// <param name="Typical">The median rate of the other directions; 0 if there is none.</param>
/// <param name="Standing">How it compares with that.</param>
internal sealed record MatrixCell(PairReport Pair, Spread? Rate, double Typical, Standing Standing);

internal enum Standing
{
    Normal,

    /// <summary>It looks slow, and has too few rounds to be sure.</summary>
    Suspect,
    Slow,

    /// <summary>It has no figure, although another direction has.</summary>
    Failed,
}

/// <summary>The rates of one test on one path, from each host to each other.</summary>
internal sealed record HostMatrix(string Path, string Test, string Unit, IReadOnlyList<string> Hosts, IReadOnlyList<MatrixCell> Cells)
{
    // Pairs are measured one after another, so a smaller difference may be a drift of the machines.
    private const double SlowShare = 2.0 / 3;

    /// <summary>None for a report that has only one direction, or whose hosts cannot be told apart by name.</summary>
    public static List<HostMatrix> Of(BenchReport report)
    {
        var pairs = report.Pairs.Where(pair => pair.Paths.Any(CrossesLink)).ToList();
        if (pairs.Count < 2 || pairs.DistinctBy(pair => (pair.Client.Name, pair.Server.Name)).Count() < pairs.Count)
        {
            return [];
        }

        List<string> hosts = [.. pairs.SelectMany(pair => new[] { pair.Client.Name, pair.Server.Name }).Distinct()];
        var rates =
            from pair in pairs
            from path in pair.Paths.Where(CrossesLink)
            from figure in path.Figures
            where figure.Measure == Figures.Rate
            select (Path: path.Name, figure.Test, figure.Unit);
        return [.. rates.Distinct().Select(one => new HostMatrix(one.Path, one.Test, one.Unit, hosts, CellsOf(pairs, one.Path, one.Test)))];
    }

    public MatrixCell? At(string client, string server) =>
        Cells.FirstOrDefault(cell => cell.Pair.Client.Name == client && cell.Pair.Server.Name == server);

    private static bool CrossesLink(PathReport path) => BenchPath.All.Any(known => known.Name == path.Name && !known.IsLocal);

    private static List<MatrixCell> CellsOf(List<PairReport> pairs, string path, string test)
    {
        var rounds = pairs.Select(pair => Figures.Rounds(pair.Find(path)?.Samples ?? [], test, Figures.Rate)).ToList();
        var rates = rounds.Select(Spread.Of).ToList();
        var cells = new List<MatrixCell>();
        foreach (var (index, pair) in pairs.Index())
        {
            var others = rates.Where((_, other) => other != index).OfType<Spread>();
            var typical = Spread.Of(others.Select(rate => rate.Median))?.Median ?? 0;
            cells.Add(new MatrixCell(pair, rates[index], typical, Judge(rounds[index], typical)));
        }

        return cells;
    }

    private static Standing Judge(List<double> rounds, double typical)
    {
        if (rounds.Count == 0)
        {
            return Standing.Failed;
        }

        if (Spread.ConfidenceOf(rounds) is { } interval)
        {
            return interval.Max < SlowShare * typical ? Standing.Slow : Standing.Normal;
        }

        return rounds.Max() < SlowShare * typical ? Standing.Suspect : Standing.Normal;
    }
}
