namespace SwarmNet.EngineApi;

/// <summary>Identifies a build of SwarmNet.</summary>
/// <param name="Version">The package version, such as <c>0.2.0.560</c>. The fourth part is the build number, if it is known.</param>
/// <param name="Commit">The first seven characters of the commit, or null for a build outside a git repository.</param>
public sealed record ProductVersion(string Version, string? Commit)
{
    /// <summary>The Docker release whose API this build implements.</summary>
    internal const string Docker = "29.0.0";

    /// <summary>
    /// The running build, from the runtime setting <c>SwarmNet.Version</c> of the <c>swarm</c> program.
    /// Other hosts of this assembly get its version without a build number.
    /// </summary>
    public static ProductVersion Current { get; } =
        Parse(AppContext.GetData("SwarmNet.Version") as string ?? typeof(ProductVersion).Assembly.GetName().Version!.ToString(3));

    /// <summary>
    /// What a node with SwarmNet's own engine reports as its engine version, such as <c>29.0.0+swarmnet.0.2.0</c>. Tools compare the
    /// Docker version, and ignore the build metadata after it as they do for Debian's <c>20.10.24+dfsg1</c>.
    /// </summary>
    public string EngineVersion => $"{Docker}+swarmnet.{Version}";

    private static ProductVersion Parse(string text)
    {
        string[] parts = text.Split('+');
        return new(parts[0], parts is [_, .., { Length: >= 7 } commit] ? commit[..7] : null);
    }
}
