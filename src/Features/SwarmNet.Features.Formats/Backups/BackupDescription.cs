namespace SwarmNet.Features.StackBackups;

/// <summary>The leader's answer to <c>backup</c>: a stack's objects, and where its data is.</summary>
internal sealed record BackupDescription : StackObjects
{
    /// <summary>The longest freeze in milliseconds.</summary>
    public long Freeze { get; set; }

    public List<PlacedVolume> Volumes { get; set; } = [];

    /// <summary>Why a service's data cannot be included, by the name under which a user excludes it.</summary>
    public Dictionary<string, string> Gaps { get; set; } = [];

    /// <summary>The volumes that no task has created yet.</summary>
    public List<string> Unwritten { get; set; } = [];

    /// <summary>The outside storage that the stack only reads.</summary>
    public List<string> OnlyRead { get; set; } = [];

    /// <summary>The volumes that no service uses.</summary>
    public List<PlacedVolume> Unused { get; set; } = [];

    /// <summary>Why data that no service uses cannot be included.</summary>
    public Dictionary<string, string> LeftOut { get; set; } = [];

    public List<string> Warnings { get; set; } = [];
}

internal sealed record PlacedVolume
{
    public string Name { get; set; } = "";

    public string Node { get; set; } = "";

    public string NodeID { get; set; } = "";

    public string Address { get; set; } = "";

    /// <summary>The services that must stop if it is to be read without a snapshot.</summary>
    public List<string> Active { get; set; } = [];

    /// <summary>Whether more than its name says that an unused volume is the stack's.</summary>
    public bool IsProven { get; set; }
}

/// <summary>Asks a node to keep a snapshot of volumes.</summary>
internal sealed record HoldRequest
{
    public static TimeSpan Lease => TimeSpan.FromMinutes(10);

    public List<string> Volumes { get; set; } = [];

    /// <summary>The longest freeze in milliseconds.</summary>
    public long Freeze { get; set; }

    /// <summary>The client reads messages of progress, and renews the hold within each <see cref="Lease"/>.</summary>
    public bool IsWatched { get; set; }
}
