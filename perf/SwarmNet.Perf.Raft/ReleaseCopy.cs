namespace SwarmNet.Perf.Raft;

/// <summary>This program on top of an earlier release's packages, so that both sides of a comparison run the same code above them.</summary>
internal static class ReleaseCopy
{
    /// <summary>Copies this program into <paramref name="folder"/>, and returns the copy's path.</summary>
    public static string Make(string packages, string folder)
    {
        Directory.CreateDirectory(folder);
        foreach (string file in Directory.GetFiles(AppContext.BaseDirectory).Concat(Directory.GetFiles(packages, "*.dll")))
        {
            File.Copy(file, Path.Combine(folder, Path.GetFileName(file)), overwrite: true);
        }

        return Path.Combine(folder, Path.GetFileName(typeof(ReleaseCopy).Assembly.Location));
    }
}
