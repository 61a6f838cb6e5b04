using SwarmNet.Grammar;

namespace SwarmNet.Compose;

/// <summary>All that reading depends on. The defaults are this process's files and variables; with others in their place the reader does no IO.</summary>
public sealed record ComposeOptions
{
    /// <summary>The size of the largest file that is read.</summary>
    public const int MaxFileBytes = 8 << 20;

    /// <summary>Absolute. Where the names of Compose files and <see cref="EnvFiles"/> start; paths inside of the files start at the first file's folder.</summary>
    public string WorkingDirectory { get; init => field = LocalPath.Normal(value); } = LocalPath.Normal(Directory.GetCurrentDirectory());

    /// <summary>A variable's value; null when it is not set. These win over those of <see cref="EnvFiles"/>.</summary>
    public Func<string, string?> Environment { get; init; } = System.Environment.GetEnvironmentVariable;

    /// <summary>Files of variables, later ones winning. None: <c>.env</c> beside the first Compose file, if it is there.</summary>
    public IReadOnlyList<string> EnvFiles { get; init; } = [];

    /// <summary>The active profiles; <c>*</c> is all. None: those that the variable <c>COMPOSE_PROFILES</c> lists.</summary>
    public IReadOnlyList<string> Profiles { get; init; } = [];

    /// <summary>The services to convert, with those that they depend on. Their profiles become active. None: all active ones.</summary>
    public IReadOnlyList<string> Services { get; init; } = [];

    /// <summary>Selects only <see cref="Services"/> themselves.</summary>
    public bool SkipDependencies { get; init; }

    /// <summary>Leaves the <c>env_file</c> and <c>label_file</c> of services unread, for a caller that deploys nothing.</summary>
    public bool SkipServiceEnvFiles { get; init; }

    /// <summary>Where the files' relative paths start, and where <c>.env</c> is. Null: the first file's folder.</summary>
    public string? ProjectDirectory { get; init; }

    /// <summary>The text of a further Compose file, which overrides all others.</summary>
    public string? OverrideText { get; init; }

    /// <summary>The project's name. Null: the variable <c>COMPOSE_PROJECT_NAME</c>, else the files' <c>name</c>.</summary>
    public string? Name { get; init; }

    /// <summary>
    /// With <see cref="HasComposeMeaning"/>, gives the name of a project that nothing else names. It gets the project's folder.
    /// </summary>
    public Func<string, string> NameOfFolder { get; init; } = folder => Path.GetFileName(folder);

    /// <summary>
    /// With <see cref="HasComposeMeaning"/>, gives another spelling of a bind mount's source that seems to be outside the project, as
    /// one is behind a symbolic link. It counts only if that spelling is inside.
    /// </summary>
    public Func<string, string> ResolveBindSource { get; init; } = source => source;

    /// <summary>Leaves values with a <c>$</c> as they are, unchecked, and <c>env_file</c> unread. Such a project can be printed, not deployed.</summary>
    public bool SkipInterpolation { get; init; }

    /// <summary>Makes each <c>build</c> one of <see cref="StackSpec.Builds"/>. Otherwise it is reported as ignored.</summary>
    public bool BuildsImages { get; init; }

    /// <summary>
    /// Reads the files as Docker Compose does, not as <c>docker stack</c>. With no file named, they are searched for. The folder names
    /// the project if nothing else does, <c>container_name</c> and <c>links</c> become aliases, and what needs one host is refused.
    /// </summary>
    public bool HasComposeMeaning { get; init; }

    /// <summary>
    /// Opens a file by its absolute path; null when there is none. May throw <see cref="IOException"/> or <see cref="UnauthorizedAccessException"/>.
    /// A Compose file can name any path: confine this one when the files are a stranger's.
    /// </summary>
    public Func<string, Stream?> OpenFile { get; init; } = OpenIfPresent;

    /// <summary>A failing disk must not pass for a missing <c>.env</c> or override, without which something else is deployed.</summary>
    private static FileStream? OpenIfPresent(string path)
    {
        try
        {
            return File.OpenRead(path);
        }
        catch (Exception error) when (error is FileNotFoundException or DirectoryNotFoundException or UnauthorizedAccessException
            or PathTooLongException or ArgumentException && !File.Exists(path))
        {
            // There is nothing, or a folder, or this user may not search the folder above it.
            return null;
        }
    }
}
