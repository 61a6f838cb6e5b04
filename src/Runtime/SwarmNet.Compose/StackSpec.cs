using Docker.DotNet.Models;
using SwarmNet.Compose.Export;
using SwarmNet.Compose.Yaml;

namespace SwarmNet.Compose;

/// <summary>
/// A stack as requests of the Engine API, named and labelled as <c>docker stack deploy</c> does it. What is <c>external</c> is in no list.
/// Services refer to everything by name: the IDs in their references to secrets and configs are empty.
/// </summary>
public sealed record StackSpec
{
    /// <summary>The stack's name, which the names of its objects start with.</summary>
    public required string Name { get; init; }

    /// <summary>Each after those that it depends on, else by name.</summary>
    public IReadOnlyList<ServiceSpec> Services { get; init; } = [];

    /// <summary>Those that a service uses, by name.</summary>
    public IReadOnlyList<NetworksCreateParameters> Networks { get; init; } = [];

    /// <summary>With their data, by name.</summary>
    public IReadOnlyList<SwarmSecretSpec> Secrets { get; init; } = [];

    /// <summary>With their data, by name.</summary>
    public IReadOnlyList<SwarmConfigSpec> Configs { get; init; } = [];

    /// <summary>The images to build first, each once. Empty without <see cref="ComposeOptions.BuildsImages"/>.</summary>
    public IReadOnlyList<StackBuild> Builds { get; init; } = [];

    /// <summary>The folder of the first file, where relative paths start.</summary>
    public string Folder { get; init; } = "";

    /// <summary>An override file beside the only file that was named, which Compose finds by itself; null if there is none.</summary>
    public string? SkippedOverride { get; init; }

    /// <summary>One for each bind mount of <see cref="Services"/>.</summary>
    public IReadOnlyList<StackBind> Binds { get; init; } = [];

    /// <summary>The project's paths that active services outside the selection mount, each with whether one writes to it.</summary>
    public IReadOnlyDictionary<string, bool> UnselectedPaths { get; init; } = new Dictionary<string, bool>();

    /// <summary>
    /// The services that read Docker's socket and those that a proxy finds there, by their names in the files. The caller must keep them
    /// on one node. Empty without <see cref="ComposeOptions.HasComposeMeaning"/>, and where constraints do that already.
    /// </summary>
    public IReadOnlyList<string> ProxyGroup { get; init; } = [];

    /// <summary>Those of reading, and one for every option of the files that is not in these requests.</summary>
    public IReadOnlyList<ComposeWarning> Warnings { get; init; } = [];

    /// <summary>One Compose file that is read as this stack again, but for <see cref="Secrets"/>: their data is never written, they are <c>external</c> there.</summary>
    public string ToYaml() => YamlWriter.Write(StackExporter.Export(this), escapeDollars: true);
}
