using System.Globalization;

namespace SwarmNet.Cluster.Tests.Differential.Generated;

/// <summary>An entry of <c>operations.txt</c>, which describes the fields.</summary>
internal sealed record Operation(
    string Verb, string Target, int Weight, string[] Themes, string Method, string Path, List<(string Theme, string[] Options)> Choices)
{
    public static IReadOnlyDictionary<string, Operation> All { get; } =
        Parse(File.ReadAllText(ComparedEngine.PathOf("Generated/operations.txt"))).ToDictionary(operation => operation.Verb);

    private static List<Operation> Parse(string text)
    {
        List<Operation> operations = [];
        var lines = text.Replace("\n    | ", " | ", StringComparison.Ordinal).Split('\n');
        foreach (var line in lines.Where(line => line is not ("" or ['#', ..])))
        {
            if (line[0] == ' ')
            {
                var parts = line.Trim().Split(": ", 2);
                operations[^1].Choices.Add((parts[0], parts[1].Split(" | ")));
                continue;
            }

            // "run" is "create" and "start", so it shares the options of "create".
            var words = line.Split(' ');
            var weight = int.Parse(words[2], CultureInfo.InvariantCulture);
            operations.Add(
                new(words[0], words[1], weight, words[3].Split(','), words[4], words[5], words[0] == "run" ? operations[^1].Choices : []));
        }

        return operations;
    }
}
