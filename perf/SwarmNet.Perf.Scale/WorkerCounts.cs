using System.Globalization;

namespace SwarmNet.Perf.Scale;

/// <summary>Of the workers that have not vanished: those with a session, the tasks that run, and all that were ever started.</summary>
internal readonly record struct WorkerCounts(int Connected, int Running, int Started)
{
    public static WorkerCounts Sum(IEnumerable<string> lines)
    {
        var counts = lines.Select(line => line.Split(' ').Select(word => int.Parse(word, CultureInfo.InvariantCulture)).ToArray()).ToList();
        return new(counts.Sum(one => one[0]), counts.Sum(one => one[1]), counts.Sum(one => one[2]));
    }

    public override string ToString() => $"{Connected} {Running} {Started}";
}
