namespace SwarmNet.Perf.Dns;

/// <summary>Answers from a zone, as fast as they come. Servers take turns, so that a machine that changes its speed changes it for all.</summary>
internal static class Peak
{
    /// <summary>The verdicts of the first server against the others; adds a table of each mix at each server to <paramref name="figures"/>.</summary>
    public static List<Row> Measure(string[] names, List<string> figures)
    {
        ILookup<(string Server, string Mix), Sample> samples = Take(names).ToLookup(static sample => (sample.Server, sample.Mix));
        figures.Add($"\n| µs of processor time per answer; thousand answers/s | {string.Join(" | ", Names.Mixes)} |\n| --- |{string.Concat(Names.Mixes.Select(static _ => " ---: |"))}");
        figures.AddRange(names.Select(name => $"| {name} | {string.Join(" | ", Names.Mixes.Select(mix => Cell([.. samples[(name, mix)]])))} |"));
        List<Row> rows = [.. names.Skip(1).Except(["swarm", "portable"]).Select(peer => peer == "stock" ? Compare("the swarm's names, ", "swarm", peer) : Compare("", names[0], peer))];
        if (names.Contains("portable") && names.Contains("dnsmasq"))
        {
            rows.Add(Compare("portable `DnsServer`, ", "portable", "dnsmasq"));
        }

        return rows;

        Row Compare(string prefix, string ours, string peer)
        {
            // dnsmasq takes far longer for a PTR than for anything else, which would decide the row alone.
            string mix = peer is "stock" or "dnsmasq" ? "hits" : "all five";
            double[] a = [.. samples[(ours, mix)].Select(static s => s.PerProcessorSecond)], b = [.. samples[(peer, mix)].Select(static s => s.PerProcessorSecond)];
            double goal = peer switch { "stock" => 10, "nsd" or "knot" => 0.5, _ => 1 };
            return new Row($"{prefix}{mix}: answers per processor second", Median(a), Median(b), "/s", goal, false, peer, Median(a.Zip(b, static (x, y) => x / y)));
        }
    }

    private static IEnumerable<Sample> Take(string[] names)
    {
        Names.WriteFiles();
        List<Server> servers = [];
        try
        {
            servers.AddRange(names.Select(static name => Server.Start(name, Role.Zone)));
            foreach (string mix in Smoke.Or(Names.Mixes, ["hits", "all five"]))
            {
                for (int round = 0; round < Smoke.Or(3, 1); round++)
                {
                    // Aliases have no PTR, and the stock engine forwards the names that it does not know.
                    foreach (Server server in servers.Where(server => server.OnlyAddress is null || mix is "hits" or "empty AAAA" or "mixed case"))
                    {
                        Question[] questions = Names.Questions(mix, server.OnlyAddress);
                        Client.Check(server, [.. questions.Skip(20 * round).Take(20)]);
                        (double perSecond, double perProcessorSecond) = Client.Flood(server, questions, Smoke.Or(0.4, 0.1));
                        yield return new Sample(server.Name, mix, perSecond, perProcessorSecond);
                    }
                }
            }
        }
        finally
        {
            servers.ForEach(static server => server.Dispose());
        }
    }

    private static string Cell(Sample[] samples) => samples.Length == 0 ? ""
        : FormattableString.Invariant($"{1e6 / Median(samples.Select(static s => s.PerProcessorSecond)):F1}; {Median(samples.Select(static s => s.PerSecond)) / 1000:F0}");

    private static double Median(IEnumerable<double> figures)
    {
        double[] sorted = [.. figures.Order()];
        return sorted[sorted.Length / 2];
    }

    private sealed record Sample(string Server, string Mix, double PerSecond, double PerProcessorSecond);
}
