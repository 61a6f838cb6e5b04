namespace SwarmNet.Perf.Dns;

/// <summary>The zone with its reverse zone, and what is asked of them.</summary>
internal static class Names
{
    private static readonly int[] s_numbers = [.. Enumerable.Range(0, Smoke.Or(10_000, 100))];

    public static string[] Zones { get; } = ["bench", "10.in-addr.arpa"];

    public static string[] Mixes { get; } = ["hits", "empty AAAA", "mixed case", "PTR", "unknown", "all five"];

    public static IEnumerable<string> All => s_numbers.Select(Name);

    public static string Address(int number) => $"10.1.{number / 256}.{number % 256}";

    /// <summary>Into the current folder: a file for each zone, and the same as <c>hosts</c> and as Unbound's <c>local-data</c>.</summary>
    public static void WriteFiles()
    {
        List<string> local = [];
        foreach (string zone in Zones)
        {
            string[] records =
            [
                $"{zone}. 600 IN SOA ns.invalid. nobody.invalid. 1 3600 1200 604800 60", $"{zone}. 600 IN NS ns.invalid.",
                .. s_numbers.Select(n => zone == Zones[0] ? $"{Name(n)}. 600 IN A {Address(n)}" : $"{Reverse(n)}. 600 IN PTR {Name(n)}."),
            ];
            File.WriteAllLines(zone + ".zone", records);
            local.AddRange([$"local-zone: {zone} static", .. records.Select(static record => $"local-data: \"{record}\"")]);
        }

        File.WriteAllLines("local-data", local);
        File.WriteAllLines("hosts", s_numbers.Select(static n => $"{Address(n)} {Name(n)}"));
    }

    /// <summary>One question for each name, in an order that is random and always the same.</summary>
    public static Question[] Questions(string mix, string? onlyAddress)
    {
        var random = new Random(1);
        int[] order = [.. s_numbers];
        random.Shuffle(order);
        return [.. order.Select((n, place) => (mix == "all five" ? Mixes[place % 5] : mix) switch
        {
            "hits" => new Question($"{Name(n)} A", onlyAddress ?? Address(n)),
            "empty AAAA" => new Question($"{Name(n)} AAAA"),
            "mixed case" => new Question($"{string.Concat(Name(n).Select(c => random.Next(2) == 0 ? char.ToUpperInvariant(c) : c))} A", onlyAddress ?? Address(n)),
            "PTR" => new Question($"{Reverse(n)} PTR", Name(n) + "."),
            _ => new Question($"no-{Name(n)} A", Code: "NXDOMAIN"),
        })];
    }

    private static string Name(int number) => $"service-{number}.bench";

    private static string Reverse(int number) => $"{number % 256}.{number / 256}.1.10.in-addr.arpa";
}
