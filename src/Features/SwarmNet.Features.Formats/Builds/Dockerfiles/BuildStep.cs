namespace SwarmNet.Features.Builds;

/// <summary>An evaluated instruction. Those of this base type change only the configuration, and the others add a layer.</summary>
internal record BuildStep(DockerfileInstruction Instruction)
{
    /// <summary>The paths or patterns that it reads, and where.</summary>
    public virtual IEnumerable<(FileSource Source, string Pattern)> Reads => [];
}

/// <summary>Where a step's files come from.</summary>
/// <param name="Stage">A stage or an image; null for a build context.</param>
/// <param name="Context">The name of an additional context; empty for the main one.</param>
internal sealed record FileSource(BuildStage? Stage = null, string Context = "");

/// <summary>A <c>WORKDIR</c>, which creates its folder for the current user.</summary>
internal sealed record FolderStep(DockerfileInstruction Instruction, string Path, string User) : BuildStep(Instruction);

/// <summary>A <c>COPY</c> or an <c>ADD</c>.</summary>
internal sealed record CopyStep(DockerfileInstruction Instruction, FileSource Source, string Destination) : BuildStep(Instruction)
{
    public IReadOnlyList<string> Patterns { get; init; } = [];

    /// <summary>Here-documents, which become files.</summary>
    public IReadOnlyList<(string Name, string Content)> Files { get; init; } = [];

    /// <summary>The flags that buildah applies.</summary>
    public IReadOnlyList<string> Flags { get; init; } = [];

    public IReadOnlyList<string> Excludes { get; init; } = [];

    public bool KeepsParents { get; init; }

    public SymbolicMode? Mode { get; init; }

    /// <summary>What a download must match, such as <c>sha256:HEX</c>.</summary>
    public string? Checksum { get; init; }

    public bool Downloads => Patterns.Any(IsRemote);

    public override IEnumerable<(FileSource Source, string Pattern)> Reads =>
        Patterns.Where(pattern => !IsRemote(pattern)).Select(pattern => (Source, pattern));

    public static bool IsRemote(string pattern) =>
        pattern.Contains("://", StringComparison.Ordinal) || pattern.StartsWith("git@", StringComparison.Ordinal);

    public static bool IsGitRepository(string source) => IsRemote(source)
        && (!source.StartsWith("http", StringComparison.Ordinal) || source.Split('#', '?')[0].EndsWith(".git", StringComparison.Ordinal));

    public static bool IsRemoteFile(string source) => IsRemote(source) && !IsGitRepository(source);
}

/// <summary>A <c>RUN</c>.</summary>
internal sealed record RunStep(DockerfileInstruction Instruction, IReadOnlyList<string> Command) : BuildStep(Instruction)
{
    public required IReadOnlyList<string> Variables { get; init; }

    public required string User { get; init; }

    public required string Folder { get; init; }

    public IReadOnlyList<RunMount> Mounts { get; init; } = [];

    /// <summary>A here-document that starts with <c>#!</c>. The command is its path.</summary>
    public string? Script { get; init; }

    /// <summary><c>default</c>, <c>none</c> or <c>host</c>.</summary>
    public string Network { get; init; } = "default";

    public override IEnumerable<(FileSource Source, string Pattern)> Reads =>
        Mounts.Where(mount => mount.Source is not null).Select(mount => (mount.Source!, ContextFiles.Literal(mount["source"] ?? "/")));
}
