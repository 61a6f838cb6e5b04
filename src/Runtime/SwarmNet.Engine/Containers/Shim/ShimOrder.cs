namespace SwarmNet.Engine.Containers.Shim;

/// <summary>What a shim is to start; its command line. Everything else is in the container's folder.</summary>
internal sealed record ShimOrder
{
    /// <summary>First argument of a process that is to be a shim.</summary>
    public const string Word = "container-shim";

    /// <summary>File for what the shim says when it fails, beside what the container writes.</summary>
    public const string LogName = "shim.log";

    /// <summary>If the container's folder has this file, its network namespace loses its egress as soon as it ends.</summary>
    public const string SharesNetworkName = "shares-network";

    /// <summary>If the container's folder has this file, <c>crun delete</c> would only remove its state and its empty cgroup.</summary>
    public const string EndsPlainlyName = "ends-plainly";

    private const int Fixed = 11;

    /// <summary>The container's folder.</summary>
    public required string Folder { get; init; }

    /// <summary>The container's id.</summary>
    public required string Id { get; init; }

    /// <summary>The container's cgroup.</summary>
    public required string Cgroup { get; init; }

    /// <summary>Folder of the layers that <see cref="Lower"/> names.</summary>
    public required string Layers { get; init; }

    /// <summary>Layers, highest first, separated by colons.</summary>
    public required string Lower { get; init; }

    /// <summary>The OCI runtime's program.</summary>
    public required string Runtime { get; init; }

    /// <summary>Folder of the runtime's state.</summary>
    public required string RuntimeRoot { get; init; }

    /// <summary>The container's network namespace; empty for the host's, and until <see cref="ShimInput"/> has told it.</summary>
    public string NetworkNamespace { get; init; } = "";

    /// <summary>It has a terminal.</summary>
    public bool HasTerminal { get; init; }

    /// <summary>Somebody may write to its standard input.</summary>
    public bool HasInput { get; init; }

    /// <summary>For each part of a volume the folder to bind it to, the volume, and the path in it.</summary>
    public IReadOnlyList<string> Subpaths { get; init; } = [];

    /// <summary>One argument is unused. It stays, because a running daemon starts its shims from an upgraded file.</summary>
    public IReadOnlyList<string> ToArguments() =>
    [
        Word, Folder, Id, Cgroup, Layers, Lower, Runtime, RuntimeRoot, "", HasTerminal ? "terminal" : "", HasInput ? "input" : "",
        .. Subpaths,
    ];

    /// <exception cref="ArgumentException">It is no shim's command line.</exception>
    public static ShimOrder Parse(IReadOnlyList<string> arguments) => arguments.Count < Fixed || (arguments.Count - Fixed) % 3 != 0
        ? throw new ArgumentException("This command line is for the engine alone: it starts a shim for each container.", nameof(arguments))
        : new ShimOrder
        {
            Folder = arguments[1],
            Id = arguments[2],
            Cgroup = arguments[3],
            Layers = arguments[4],
            Lower = arguments[5],
            Runtime = arguments[6],
            RuntimeRoot = arguments[7],
            HasTerminal = arguments[9].Length > 0,
            HasInput = arguments[10].Length > 0,
            Subpaths = [.. arguments.Skip(Fixed)],
        };
}
