namespace SwarmNet.Compose.Tests;

/// <summary>Folders that use every option which a swarm acts on; the fuzzer starts from them too.</summary>
internal static class Corpus
{
    public static IEnumerable<string> Names => Directory.GetFiles(Root).Select(file => Path.GetFileNameWithoutExtension(file)).Order();

    private static string Root => Path.Combine(AppContext.BaseDirectory, "Corpus");

    public static string Text(string name) => File.ReadAllText(Path.Combine(Root, name + ".txt"));
}
