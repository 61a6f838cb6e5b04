namespace SwarmNet.Cli.Commands.Projects;

/// <summary>What the user has decided by flags and in the files. Paths are relative to the project.</summary>
internal sealed record ProjectChoices
{
    public const string OldDataFlag = "old-data";
    public const string RemoveFlag = "remove-absent";
    public const string SendFlag = "send";
    public const string PermissionsFlag = "send-permissions";
    public const string MirrorKey = "x-mirror-paths";
    public const string Take = "take";
    public const string Leave = "leave";

    /// <summary><c>upload</c>, <c>empty</c>, or no text.</summary>
    public string ExistingData { get; init; } = "";

    /// <summary><see cref="Take"/>, <see cref="Leave"/>, or no text.</summary>
    public string OldData { get; init; } = "";

    public IReadOnlyList<string> RemoveAbsent { get; init; } = [];

    public IReadOnlyList<string> Send { get; init; } = [];

    public IReadOnlyList<string> Mirrors { get; init; } = [];

    /// <summary>The absolute paths of the files that the deployment is made of, such as <c>.env</c>. They are never data.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];

    public bool SendsPermissions { get; init; }

    /// <summary>The services that the version lacks are removed.</summary>
    public bool Prunes { get; init; }

    /// <summary>The services of the files, with those that are not selected or not active. None of them is pruned.</summary>
    public IReadOnlySet<string> Declared { get; init; } = new HashSet<string>();

    /// <summary>The user has named the services to deploy.</summary>
    public bool IsPartial { get; init; }

    /// <summary>The plan is for a one-off command whose flags add mounts, so no service leaves its data.</summary>
    public bool HasOwnMounts { get; init; }

    /// <summary>No list of files is shortened.</summary>
    public bool ListsAll { get; init; }
}
