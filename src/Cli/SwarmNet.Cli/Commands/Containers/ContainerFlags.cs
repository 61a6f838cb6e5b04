using SwarmNet.Cli.CommandLine;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Flags;

/// <summary>Flags of the container commands: names, defaults and help texts of Docker's CLI.</summary>
internal static class ContainerFlags
{
    public static void Ps(FlagSet flags)
    {
        flags.Bool("all", "a", "Show all containers (default shows just running)");
        flags.Bool("cluster", "", "Show the containers of all nodes");
        flags.Add("filter", "f", FlagKind.List, "filter", "Filter output based on conditions provided", check: FlagChecks.Filter);
        flags.Add("format", "", FlagKind.Text, "string", FlagTexts.ListFormat);
        flags.Add("last", "n", FlagKind.Int, "int", "Show n last created containers (includes all states) (default -1)", "-1");
        flags.Bool("latest", "l", "Show the latest created container (includes all states)");
        flags.Bool("no-trunc", "", "Don't truncate output");
        flags.Bool("quiet", "q", "Only display container IDs");
        flags.Bool("size", "s", "Display total file sizes");
    }

    public static void Logs(FlagSet flags)
    {
        flags.Bool("details", "", "Show extra details provided to logs");
        flags.Bool("follow", "f", "Follow log output");
        flags.Add(
            "since", "", FlagKind.Text, "string",
            "Show logs since timestamp (e.g. \"2013-01-02T13:23:37Z\") or relative (e.g. \"42m\" for 42 minutes)");
        flags.Add("tail", "n", FlagKind.Text, "string", "Number of lines to show from the end of the logs (default \"all\")", "all");
        flags.Bool("timestamps", "t", "Show timestamps");
        flags.Add(
            "until", "", FlagKind.Text, "string",
            "Show logs before a timestamp (e.g. \"2013-01-02T13:23:37Z\") or relative (e.g. \"42m\" for 42 minutes)");
    }

    public static void Stats(FlagSet flags)
    {
        flags.Bool("all", "a", "Show all containers (default shows just running)");
        StatsOutput(flags);
    }

    public static void StatsOutput(FlagSet flags)
    {
        flags.Add("format", "", FlagKind.Text, "string", FlagTexts.ListFormat);
        flags.Bool("no-stream", "", "Disable streaming stats and only pull the first result");
        flags.Bool("no-trunc", "", "Do not truncate output");
    }

    public static void ContainerInspect(FlagSet flags)
    {
        flags.Add("format", "f", FlagKind.Text, "string", FlagTexts.InspectFormat);
        flags.Bool("size", "s", "Display total file sizes");
    }

    public static void Inspect(FlagSet flags)
    {
        flags.Add("format", "f", FlagKind.Text, "string", FlagTexts.InspectFormat);
        flags.Bool("size", "s", "Display total file sizes if the type is container");
        flags.Add("type", "", FlagKind.Text, "string", "Only inspect objects of the given type");
    }

    public static void Stop(FlagSet flags)
    {
        flags.Add("signal", "s", FlagKind.Text, "string", "Signal to send to the container");
        flags.Add("timeout", "t", FlagKind.Int, "int", "Seconds to wait before killing the container");
    }

    public static void Kill(FlagSet flags)
    {
        flags.Add("signal", "s", FlagKind.Text, "string", "Signal to send to the container");
    }

    public static void Exec(FlagSet flags)
    {
        flags.Bool("detach", "d", "Detached mode: run command in the background");
        DetachKeys(flags);
        flags.Add("env", "e", FlagKind.List, "list", "Set environment variables", check: FlagChecks.Environment);
        flags.Add("env-file", "", FlagKind.List, "list", "Read in a file of environment variables");
        flags.Bool("interactive", "i", "Keep STDIN open even if not attached");
        flags.Bool("privileged", "", "Give extended privileges to the command");
        flags.Bool("tty", "t", "Allocate a pseudo-TTY");
        flags.Add("user", "u", FlagKind.Text, "string", "Username or UID (format: \"<name|uid>[:<group|gid>]\")");
        flags.Add("workdir", "w", FlagKind.Text, "string", "Working directory inside the container");
    }

    public static void Rm(FlagSet flags)
    {
        flags.Bool("force", "f", "Force the removal of a running container (uses SIGKILL)");
        flags.Bool("link", "l", "Remove the specified link");
        flags.Bool("volumes", "v", "Remove anonymous volumes associated with the container");
    }

    public static void Attach(FlagSet flags)
    {
        DetachKeys(flags);
        flags.Bool("no-stdin", "", "Do not attach STDIN");
        flags.Bool("sig-proxy", "", "Proxy all received signals to the process (default true)", @default: true);
    }

    public static void Start(FlagSet flags)
    {
        flags.Bool("attach", "a", "Attach STDOUT/STDERR and forward signals");
        DetachKeys(flags);
        flags.Bool("interactive", "i", "Attach container's STDIN");
    }

    public static void Update(FlagSet flags)
    {
        Resources(flags);
        flags.Add("memory-swap", "", FlagKind.Text, "bytes", "Swap limit equal to memory plus swap: -1 to enable unlimited swap", check: FlagChecks.Swap);
        flags.Add("restart", "", FlagKind.Text, "string", "Restart policy to apply when a container exits");
    }

    public static void Copy(FlagSet flags)
    {
        flags.Bool("archive", "a", "Archive mode (copy all uid/gid information)");
        flags.Bool("follow-link", "L", "Always follow symbol link in SRC_PATH");
        flags.Bool("quiet", "q", "Suppress progress output during copy. Progress output is automatically suppressed if no terminal is attached");
    }

    public static void Commit(FlagSet flags)
    {
        flags.Add("author", "a", FlagKind.Text, "string", "Author (e.g., \"John Hannibal Smith <hannibal@a-team.com>\")");
        flags.Add("change", "c", FlagKind.List, "list", "Apply Dockerfile instruction to the created image");
        flags.Add("message", "m", FlagKind.Text, "string", "Commit message");
        flags.Bool("pause", "p", "Pause container during commit (default true)", @default: true);
    }

    public static void Export(FlagSet flags)
    {
        flags.Add("output", "o", FlagKind.Text, "string", "Write to a file, instead of STDOUT");
    }

    public static void Prune(FlagSet flags)
    {
        flags.Add("filter", "", FlagKind.List, "filter", "Provide filter values (e.g. \"until=<timestamp>\")", check: FlagChecks.Filter);
        flags.Bool("force", "f", "Do not prompt for confirmation");
    }

    internal static void DetachKeys(FlagSet flags) =>
        flags.Add("detach-keys", "", FlagKind.Text, "string", "Override the key sequence for detaching a container", check: text => Protocol.DetachKeys.Parse(text));

    /// <summary>The keys that a flag asks for, else those of the settings of Docker's CLI, else Docker's own.</summary>
    internal static DetachKeys DetachKeysOf(Invocation invocation) =>
        new(invocation.Flags.Text("detach-keys") is { Length: > 0 } given ? given : invocation.Context.EngineChoice.Config.Read().Text("detachKeys"));

    /// <summary>What a container runs as, which services say with the same words.</summary>
    internal static void Process(FlagSet flags)
    {
        flags.Add("cap-add", "", FlagKind.List, "list", "Add Linux capabilities");
        flags.Add("cap-drop", "", FlagKind.List, "list", "Drop Linux capabilities");
        flags.Add("health-cmd", "", FlagKind.Text, "string", "Command to run to check health");
        flags.Add("health-retries", "", FlagKind.Int, "int", "Consecutive failures needed to report unhealthy");
        flags.Bool("no-healthcheck", "", "Disable any container-specified HEALTHCHECK");
        flags.Add("oom-score-adj", "", FlagKind.Int, "int", "Tune host's OOM preferences (-1000 to 1000)");
        flags.Bool("read-only", "", "Mount the container's root filesystem as read only");
        flags.Add("stop-signal", "", FlagKind.Text, "string", "Signal to stop the container");
        flags.Bool("tty", "t", "Allocate a pseudo-TTY");
        flags.Add("user", "u", FlagKind.Text, "string", "Username or UID (format: <name|uid>[:<group|gid>])");
        flags.Add("workdir", "w", FlagKind.Text, "string", "Working directory inside the container");
    }

    /// <summary>What a container may use, at its creation and later.</summary>
    internal static void Resources(FlagSet flags)
    {
        flags.Add("blkio-weight", "", FlagKind.UInt, "uint16", "Block IO (relative weight), between 10 and 1000, or 0 to disable (default 0)");
        flags.Add("cpu-period", "", FlagKind.Int64, "int", "Limit CPU CFS (Completely Fair Scheduler) period");
        flags.Add("cpu-quota", "", FlagKind.Int64, "int", "Limit CPU CFS (Completely Fair Scheduler) quota");
        flags.Add("cpu-shares", "c", FlagKind.Int64, "int", "CPU shares (relative weight)");
        flags.Add("cpus", "", FlagKind.Text, "decimal", "Number of CPUs", check: FlagChecks.Decimal);
        flags.Add("cpuset-cpus", "", FlagKind.Text, "string", "CPUs in which to allow execution (0-3, 0,1)");
        flags.Add("cpuset-mems", "", FlagKind.Text, "string", "MEMs in which to allow execution (0-3, 0,1)");
        flags.Add("memory", "m", FlagKind.Text, "bytes", "Memory limit", check: FlagChecks.Bytes);
        flags.Add("memory-reservation", "", FlagKind.Text, "bytes", "Memory soft limit", check: FlagChecks.Bytes);
        flags.Add("pids-limit", "", FlagKind.Int64, "int", "Tune container pids limit (set -1 for unlimited)");
    }
}
