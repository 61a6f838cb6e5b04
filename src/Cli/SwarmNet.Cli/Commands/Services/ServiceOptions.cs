using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose.Notation;

namespace SwarmNet.Cli.Commands;

/// <summary>The flags of <c>service create</c> and <c>update</c> that set one field each. A row declares a flag and applies it.</summary>
/// <param name="flags">The command's flags.</param>
/// <param name="spec">The spec to change; null to declare the flags.</param>
/// <param name="isNew">The command is <c>create</c>, whose help shows the defaults.</param>
internal sealed class ServiceOptions(FlagSet flags, ServiceSpec? spec, bool isNew)
{
    private const string Units = "(ns|us|ms|s|m|h)";

    private TaskSpec Template => spec!.TaskTemplate ??= new();

    private ContainerSpec Container => Template.ContainerSpec ??= new();

    private ResourceRequirements Resources => Template.Resources ??= new();

    private SwarmLimit Limits => Resources.Limits ??= new();

    private SwarmResources Reservations => Resources.Reservations ??= new();

    private SwarmRestartPolicy Restart => Template.RestartPolicy ??= new() { Condition = "any", Delay = TimeSpan.FromSeconds(5) };

    public void Visit()
    {
        Text("hostname", "Container hostname", v => Container.Hostname = v);
        Text("isolation", "Service container isolation mode", v => Container.Isolation = v);
        Text("endpoint-mode", "Endpoint mode (vip or dnsrr)", v => (spec!.EndpointSpec ??= new()).Mode = v.ToLowerInvariant(), "vip");
        Parsed(
            "entrypoint", "command", "Overwrite the default ENTRYPOINT of the image", ShellWords.Split,
            v => Container.Command = v.ToListOrNull());
        Row(
            "init", FlagKind.Bool, "", "Use an init inside each service container to forward signals and reap processes",
            flags.IsSet, v => Container.Init = v);
        Duration("stop-grace-period", "Time to wait before force killing a container", v => Container.StopGracePeriod = v, "10s");
        Count(
            "replicas-max-per-node", "Maximum number of tasks per node (default 0 = unlimited)",
            v => (Template.Placement ??= new()).MaxReplicas = v);

        Parsed("limit-cpu", "decimal", "Limit CPUs", Quantity.NanoCpus, v => Limits.NanoCPUs = v);
        Parsed("limit-memory", "bytes", "Limit Memory", Quantity.Bytes, LimitMemory);
        Parsed("memory-swap", "bytes", "Swap Bytes (-1 for unlimited)", Quantity.Swap, v => Resources.SwapBytes = v);
        Row(
            "memory-swappiness", FlagKind.Int, "int", "Tune memory swappiness (0-100), -1 to reset to default",
            flags.Int, v => Resources.MemorySwappiness = v == -1 ? null : v, "-1");
        Row(
            "limit-pids", FlagKind.Int, "int", "Limit maximum number of processes (default 0 = unlimited)", flags.Int,
            v => Limits.Pids = v);
        Parsed("reserve-cpu", "decimal", "Reserve CPUs", Quantity.NanoCpus, v => Reservations.NanoCPUs = v);
        Parsed("reserve-memory", "bytes", "Reserve Memory", Quantity.Bytes, v => Reservations.MemoryBytes = v);

        Text("restart-condition", "Restart when condition is met (\"none\", \"on-failure\", \"any\")", v => Restart.Condition = v, "any");
        Duration("restart-delay", "Delay between restart attempts", v => Restart.Delay = v, "5s");
        Count("restart-max-attempts", "Maximum number of restarts before giving up", v => Restart.MaxAttempts = v);
        Duration("restart-window", "Window used to evaluate the restart policy", v => Restart.Window = v);

        Rollout("update", () => spec!.UpdateConfig ??= DefaultRollout());
        Rollout("rollback", () => spec!.RollbackConfig ??= DefaultRollout());
    }

    private static SwarmUpdateConfig DefaultRollout() =>
        new() { Parallelism = 1, FailureAction = "pause", Monitor = TimeSpan.FromSeconds(5), Order = "stop-first" };

    // The swap limit goes with the memory limit, without which it is refused.
    private void LimitMemory(long bytes) => (Limits.MemoryBytes, Resources.SwapBytes) = (bytes, bytes == 0 ? null : Resources.SwapBytes);

    private void Rollout(string kind, Func<SwarmUpdateConfig> config)
    {
        var (title, one, many, verb, done, more) = kind == "update"
            ? ("Update", "an update", "updates", "update", "updated", ", \"rollback\"")
            : ("Rollback", "a rollback", "task rollbacks", "roll back", "rolled back", "");
        Duration($"{kind}-delay", $"Delay between {many}", v => config().Delay = v, "0s");
        Text(
            $"{kind}-failure-action", $"Action on {kind} failure (\"pause\", \"continue\"{more})",
            v => config().FailureAction = v, "pause");
        Row(
            $"{kind}-max-failure-ratio", FlagKind.Float, "float", $"Failure rate to tolerate during {one}",
            flags.Float, v => config().MaxFailureRatio = (float)v, "0");
        Duration($"{kind}-monitor", $"Duration after each task {kind} to monitor for failure", v => config().Monitor = v, "5s");
        Text($"{kind}-order", $"{title} order (\"start-first\", \"stop-first\")", v => config().Order = v, "stop-first");
        Count(
            $"{kind}-parallelism", $"Maximum number of tasks {done} simultaneously (0 to {verb} all at once)",
            v => config().Parallelism = v, "1");
    }

    private void Text(string name, string usage, Action<string> set, string @default = "") =>
        Row(name, FlagKind.Text, "string", usage, flags.Text, set, @default);

    private void Count(string name, string usage, Action<ulong> set, string @default = "") =>
        Row(name, FlagKind.UInt, "uint", usage, flags.UInt, set, @default);

    private void Duration(string name, string usage, Action<TimeSpan> set, string @default = "") =>
        Row(name, FlagKind.Duration, "duration", $"{usage} {Units}", flags.Duration, set, @default);

    private void Parsed<T>(string name, string type, string usage, Func<string, T> parse, Action<T> set) =>
        Row(name, FlagKind.Text, type, usage, _ => parse(flags.Text(name)), set, check: text => parse(text));

    private void Row<T>(
        string name, FlagKind kind, string type, string usage, Func<string, T> get, Action<T> set, string @default = "",
        Action<string>? check = null)
    {
        if (spec is null)
        {
            flags.Add(FlagDeclarations.Of(name, kind, type, usage, isNew ? @default : "", check));
        }
        else if (flags.Changed(name))
        {
            set(get(name));
        }
    }
}
