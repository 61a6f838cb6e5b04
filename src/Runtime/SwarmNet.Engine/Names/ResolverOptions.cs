namespace SwarmNet.Engine.Names;

/// <summary>How a <see cref="ResolverProcess"/> is started and found again.</summary>
public sealed record ResolverOptions
{
    /// <summary>For its socket and its standard error; made if missing, for root alone.</summary>
    public required string Folder { get; init => field = Path.GetFullPath(value); }

    /// <summary>This one by default. It must begin with <c>if (ResolverProcess.IsAsked(args)) return ResolverProcess.Run(args);</c></summary>
    public string Program { get; init; } = Environment.ProcessPath!;

    /// <summary>That of the containers: under systemd it gets a scope beside theirs.</summary>
    public string CgroupParent { get; init; } = "swarmnet";

    internal string SocketPath => Path.GetFullPath(Path.Combine(Folder, "socket"));

    /// <summary>Any other file counts as another version.</summary>
    internal string Version => new FileInfo(Program) is { Exists: true } file ? $"{file.Length}-{file.LastWriteTimeUtc.Ticks}" : "none";
}
