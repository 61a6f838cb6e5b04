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
        flags.AddFilter();
        flags.AddText("format", FlagTexts.ListFormat);
        flags.AddInt("last,n", "Show n last created containers (includes all states)", "-1");
        flags.Bool("latest", "l", "Show the latest created container (includes all states)");
        flags.Bool("no-trunc", "", "Don't truncate output");
        flags.Bool("quiet", "q", "Only display container IDs");
        flags.Bool("size", "s", "Display total file sizes");
    }

    public static void Logs(FlagSet flags)
    {
        flags.Bool("details", "", "Show extra details provided to logs");
        flags.Bool("follow", "f", "Follow log output");
        flags.AddText("since", "Show logs since timestamp (e.g. \"2013-01-02T13:23:37Z\") or relative (e.g. \"42m\" for 42 minutes)");
        flags.AddText("tail,n", "Number of lines to show from the end of the logs", "all");
        flags.Bool("timestamps", "t", "Show timestamps");
        flags.AddText("until", "Show logs before a timestamp (e.g. \"2013-01-02T13:23:37Z\") or relative (e.g. \"42m\" for 42 minutes)");
    }

    public static void Stats(FlagSet flags)
    {
        flags.Bool("all", "a", "Show all containers (default shows just running)");
        StatsOutput(flags);
    }

    public static void StatsOutput(FlagSet flags)
    {
        flags.AddText("format", FlagTexts.ListFormat);
        flags.Bool("no-stream", "", "Disable streaming stats and only pull the first result");
        flags.Bool("no-trunc", "", "Do not truncate output");
    }

    public static void ContainerInspect(FlagSet flags)
    {
        flags.AddText("format,f", FlagTexts.InspectFormat);
        flags.Bool("size", "s", "Display total file sizes");
    }

    public static void Inspect(FlagSet flags)
    {
        flags.AddText("format,f", FlagTexts.InspectFormat);
        flags.Bool("size", "s", "Display total file sizes if the type is container");
        flags.AddText("type", "Only inspect objects of the given type");
    }

    public static void Stop(FlagSet flags)
    {
        flags.AddText("signal,s", "Signal to send to the container");
        flags.AddInt("timeout,t", "Seconds to wait before killing the container");
    }

    public static void Kill(FlagSet flags) => flags.AddText("signal,s", "Signal to send to the container");

    public static void Exec(FlagSet flags)
    {
        flags.Bool("detach", "d", "Detached mode: run command in the background");
        DetachKeys(flags);
        flags.AddList("env,e", "Set environment variables", FlagChecks.Environment);
        flags.AddList("env-file", "Read in a file of environment variables");
        flags.Bool("interactive", "i", "Keep STDIN open even if not attached");
        flags.Bool("privileged", "", "Give extended privileges to the command");
        flags.Bool("tty", "t", "Allocate a pseudo-TTY");
        flags.AddText("user,u", "Username or UID (format: \"<name|uid>[:<group|gid>]\")");
        flags.AddText("workdir,w", "Working directory inside the container");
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
        flags.AddText(
            "memory-swap", "Swap limit equal to memory plus swap: -1 to enable unlimited swap", check: FlagChecks.Swap, type: "bytes");
        flags.AddText("restart", "Restart policy to apply when a container exits");
    }

    public static void Copy(FlagSet flags)
    {
        flags.Bool("archive", "a", "Archive mode (copy all uid/gid information)");
        flags.Bool("follow-link", "L", "Always follow symbol link in SRC_PATH");
        flags.Bool("quiet", "q", "Suppress progress output during copy. Progress output is automatically suppressed if no terminal is attached");
    }

    public static void Commit(FlagSet flags)
    {
        flags.AddText("author,a", "Author (e.g., \"John Hannibal Smith <hannibal@a-team.com>\")");
        flags.AddList("change,c", "Apply Dockerfile instruction to the created image");
        flags.AddText("message,m", "Commit message");
        flags.Bool("no-pause", "", "Do not pause the container during commit");
        flags.Bool("pause", "p", "Pause container during commit (default true)", @default: true);
    }

    public static void Export(FlagSet flags) => flags.AddText("output,o", "Write to a file, instead of STDOUT");

    public static void Prune(FlagSet flags)
    {
        flags.AddFilter("Provide filter values (e.g. \"until=<timestamp>\")", "filter");
        flags.Bool("force", "f", "Do not prompt for confirmation");
    }

    internal static void DetachKeys(FlagSet flags) =>
        flags.AddText("detach-keys", "Override the key sequence for detaching a container", check: text => Protocol.DetachKeys.Parse(text));

    /// <summary>The keys that a flag asks for, else those of the settings of Docker's CLI, else Docker's own.</summary>
    internal static DetachKeys DetachKeysOf(Invocation invocation) =>
        new(invocation.Flags.Text("detach-keys") is { Length: > 0 } given ? given : invocation.Context.EngineChoice.Config.Read().Text("detachKeys"));

    /// <summary>What a container runs as, which services say with the same words.</summary>
    internal static void Process(FlagSet flags)
    {
        flags.AddList("cap-add", "Add Linux capabilities");
        flags.AddList("cap-drop", "Drop Linux capabilities");
        flags.AddText("health-cmd", "Command to run to check health");
        flags.AddInt("health-retries", "Consecutive failures needed to report unhealthy");
        flags.Bool("no-healthcheck", "", "Disable any container-specified HEALTHCHECK");
        flags.AddInt("oom-score-adj", "Tune host's OOM preferences (-1000 to 1000)");
        flags.Bool("read-only", "", "Mount the container's root filesystem as read only");
        flags.AddText("stop-signal", "Signal to stop the container");
        flags.Bool("tty", "t", "Allocate a pseudo-TTY");
        flags.AddText("user,u", "Username or UID (format: <name|uid>[:<group|gid>])");
        flags.AddText("workdir,w", "Working directory inside the container");
    }

    /// <summary>What a container may use, at its creation and later.</summary>
    internal static void Resources(FlagSet flags)
    {
        flags.Add("blkio-weight", "", FlagKind.UInt, "uint16", "Block IO (relative weight), between 10 and 1000, or 0 to disable (default 0)");
        flags.AddInt("cpu-period", "Limit CPU CFS (Completely Fair Scheduler) period");
        flags.AddInt("cpu-quota", "Limit CPU CFS (Completely Fair Scheduler) quota");
        flags.AddInt("cpu-shares,c", "CPU shares (relative weight)");
        flags.AddText("cpus", "Number of CPUs", check: FlagChecks.Decimal, type: "decimal");
        flags.AddText("cpuset-cpus", "CPUs in which to allow execution (0-3, 0,1)");
        flags.AddText("cpuset-mems", "MEMs in which to allow execution (0-3, 0,1)");
        flags.AddText("memory,m", "Memory limit", check: FlagChecks.Bytes, type: "bytes");
        flags.AddText("memory-reservation", "Memory soft limit", check: FlagChecks.Bytes, type: "bytes");
        flags.AddInt("pids-limit", "Tune container pids limit (set -1 for unlimited)");
    }
}
