namespace SwarmNet.Protocol;

/// <summary>
/// A number that says what a node understands. A release works beside the one before it, so at most two levels exist at a time. A release
/// raises the level when it stores or assigns something that the release before would mishandle. Levels are never renumbered.
/// </summary>
public static class FeatureLevel
{
    /// <summary>A Docker Engine, which understands SwarmKit's features only.</summary>
    public const uint DockerEngine = 0;

    /// <summary>The lowest level that works beside this build.</summary>
    public const uint Floor = 28;

    /// <summary>The build through which older swarms are upgraded without downtime.</summary>
    public const int FloorBuild = 1815;

    // The releases with this version announce no level.
    private const string EarlyVersion = "0.1.0";
    private const uint EarlyLevel = 1;

    /// <summary>The level of this build. Tasks have scratch volumes, and nodes report what a volume holds.</summary>
    public static uint Current => 29;

    /// <summary>The level that a node has last announced.</summary>
    public static uint Of(Node node) => node.Description switch
    {
        { FeatureLevel: > 0 and var level } => level,
        { ScopesPorts: true } or { Engine.EngineVersion: EarlyVersion } => EarlyLevel,
        { Engine: not null } when node.ManagerStatus is null => DockerEngine,
        _ => Math.Max(node.JoinFeatureLevel, node.ManagerStatus is null ? DockerEngine : EarlyLevel),
    };

    /// <summary>Whether a node is a Docker Engine. Any other node has at least the <see cref="Floor"/> once it connects.</summary>
    public static bool IsDocker(Node node) => Of(node) == DockerEngine;

    /// <summary>Whether a node runs the release before this one. An older node can only return upgraded, so it does not count.</summary>
    public static bool IsPrevious(Node node) => Of(node) is >= Floor and var level && level < Current;

    /// <summary>Whether a node has last run a release that is refused.</summary>
    public static bool IsBelowFloor(Node node) => Of(node) is > DockerEngine and < Floor;

    /// <summary>The SwarmNet version of a node, such as <c>0.2.0</c>; empty for a Docker Engine and before the first session.</summary>
    public static string VersionOf(Node node) => node.Description is { DaemonVersion: { Length: > 0 and <= 64 } version } ? version
        : node.Description?.Engine is not null && Of(node) == EarlyLevel ? EarlyVersion
        : "";

    /// <summary>The message for a release below the floor, with both ways to upgrade.</summary>
    /// <param name="subject">Who runs it, such as <c>node a</c>.</param>
    /// <param name="version">Its version; empty if that is unknown.</param>
    public static string Refusal(string subject, string version) =>
        $"{subject} runs {(version.Length > 0 ? $"version {version}, which" : "a release that")} is too old to work beside this one. "
        + $"Upgrade it to build {FloorBuild} first, or stop all nodes and upgrade them together";
}
