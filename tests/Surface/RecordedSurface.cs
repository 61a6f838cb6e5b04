namespace SwarmNet.Testing;

/// <summary>The lists in <c>tests/Surface</c> name what releases have offered to users. They only grow.</summary>
internal static class RecordedSurface
{
    public static string Repository { get; } = FindRepository(AppContext.BaseDirectory);

    /// <summary>
    /// Fails if a recorded line is not offered any more. New lines pass. <c>SWARMNET_REWRITE=1</c> adds them to the list, and never
    /// removes a line.
    /// </summary>
    public static void AssertKept(string list, IEnumerable<string> offered)
    {
        var path = Path.Combine(Repository, "tests", "Surface", list + ".txt");
        var current = offered.ToHashSet();
        if (Environment.GetEnvironmentVariable("SWARMNET_REWRITE") == "1")
        {
            File.WriteAllLines(path, File.ReadAllLines(path).Union(current).Order(StringComparer.Ordinal));
        }

        var recorded = File.ReadAllLines(path);
        Assert.That(recorded, Is.Not.Empty, path);
        if (recorded.Except(current).ToList() is [_, ..] missing)
        {
            Assert.Fail($"These {list} were released and must keep working, at least as hidden aliases:\n{string.Join('\n', missing)}");
        }
    }

    private static string FindRepository(string folder) =>
        File.Exists(Path.Combine(folder, "SwarmNet.sln")) ? folder : FindRepository(Path.GetDirectoryName(folder)!);
}
