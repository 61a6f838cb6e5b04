using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose.Notation;

namespace SwarmNet.Cli.Commands;

/// <summary>Parts of a service's spec that create and update make from the same flags.</summary>
internal static class ServiceFlagValues
{
    /// <summary>Variables of files and flags; a bare KEY takes its value from this program's environment.</summary>
    public static List<string> Environment(IEnumerable<string> files, IEnumerable<string> flags) =>
        [.. files.SelectMany(file => KeyValueFile.Read(file, System.Environment.GetEnvironmentVariable)), .. flags.Select(Filled)];

    private static string Filled(string variable) =>
        variable.Contains('=', StringComparison.Ordinal) || System.Environment.GetEnvironmentVariable(variable) is not { } value ? variable : $"{variable}={value}";

    /// <summary>The policy with the flags that were given written in; null when there was none and no flag asks for one.</summary>
    public static SwarmRestartPolicy? RestartPolicy(FlagSet flags, SwarmRestartPolicy? policy)
    {
        if (!flags.ChangedAny("restart-condition", "restart-delay", "restart-max-attempts", "restart-window"))
        {
            return policy;
        }

        policy ??= new() { Condition = "any", Delay = TimeSpan.FromSeconds(5) };
        if (flags.Changed("restart-condition"))
        {
            policy.Condition = flags.Text("restart-condition");
        }

        if (flags.Changed("restart-max-attempts"))
        {
            policy.MaxAttempts = flags.UInt("restart-max-attempts");
        }

        policy.Delay = Duration(flags, "restart-delay", policy.Delay);
        policy.Window = Duration(flags, "restart-window", policy.Window);
        return policy;
    }

    /// <summary>The update or rollback configuration; <paramref name="prefix"/> is <c>update</c> or <c>rollback</c>. Null as for the restart policy.</summary>
    public static SwarmUpdateConfig? UpdateConfig(FlagSet flags, string prefix, SwarmUpdateConfig? config)
    {
        if (!flags.ChangedAny(
            $"{prefix}-parallelism", $"{prefix}-delay", $"{prefix}-monitor", $"{prefix}-failure-action", $"{prefix}-max-failure-ratio", $"{prefix}-order"))
        {
            return config;
        }

        config ??= new() { Parallelism = 1, FailureAction = "pause", Monitor = TimeSpan.FromSeconds(5), Order = "stop-first" };
        if (flags.Changed($"{prefix}-parallelism"))
        {
            config.Parallelism = flags.UInt($"{prefix}-parallelism");
        }

        if (flags.Changed($"{prefix}-failure-action"))
        {
            config.FailureAction = flags.Text($"{prefix}-failure-action");
        }

        if (flags.Changed($"{prefix}-max-failure-ratio"))
        {
            config.MaxFailureRatio = (float)flags.Float($"{prefix}-max-failure-ratio");
        }

        if (flags.Changed($"{prefix}-order"))
        {
            config.Order = flags.Text($"{prefix}-order");
        }

        config.Delay = Duration(flags, $"{prefix}-delay", config.Delay);
        config.Monitor = Duration(flags, $"{prefix}-monitor", config.Monitor);
        return config;
    }

    public static HealthcheckConfig? Healthcheck(FlagSet flags, HealthcheckConfig? check)
    {
        var any = flags.ChangedAny("health-cmd", "health-interval", "health-timeout", "health-retries", "health-start-period", "health-start-interval");
        if (flags.IsSet("no-healthcheck"))
        {
            return any ? throw new CliException("--no-healthcheck conflicts with --health-* options") : new() { Test = ["NONE"] };
        }

        if (!any)
        {
            return check;
        }

        check ??= new();
        if (check.Test is ["NONE", ..])
        {
            check.Test = null;
        }

        if (flags.Text("health-cmd").Length > 0)
        {
            check.Test = ["CMD-SHELL", flags.Text("health-cmd")];
        }

        if (flags.Changed("health-retries"))
        {
            check.Retries = flags.Int("health-retries");
        }

        check.Interval = Duration(flags, "health-interval", check.Interval);
        check.Timeout = Duration(flags, "health-timeout", check.Timeout);
        check.StartPeriod = Duration(flags, "health-start-period", check.StartPeriod);
        check.StartInterval = Duration(flags, "health-start-interval", check.StartInterval);
        return check;
    }

    /// <summary>Limits and reservations with the flags that were given written in. Null as for the restart policy.</summary>
    public static ResourceRequirements? Resources(FlagSet flags, ResourceRequirements? resources)
    {
        if (flags.ChangedAny("limit-cpu", "limit-memory", "limit-pids"))
        {
            var limits = (resources ??= new()).Limits ??= new();
            limits.NanoCPUs = Cpus("limit-cpu", limits.NanoCPUs);
            limits.MemoryBytes = Bytes("limit-memory", limits.MemoryBytes);
            limits.Pids = flags.Changed("limit-pids") ? flags.Int("limit-pids") : limits.Pids;
        }

        if (flags.ChangedAny("reserve-cpu", "reserve-memory"))
        {
            var reservations = (resources ??= new()).Reservations ??= new();
            reservations.NanoCPUs = Cpus("reserve-cpu", reservations.NanoCPUs);
            reservations.MemoryBytes = Bytes("reserve-memory", reservations.MemoryBytes);
        }

        return resources;

        long? Cpus(string flag, long? current) => flags.Changed(flag) ? Quantity.NanoCpus(flags.Text(flag)) : current;

        long? Bytes(string flag, long? current) => flags.Changed(flag) ? Quantity.Bytes(flags.Text(flag)) : current;
    }

    public static IEnumerable<GenericResource> GenericResources(IEnumerable<string> pairs)
    {
        foreach (var pair in pairs)
        {
            var kind = KeyValue.Cut(pair, out var value);
            yield return long.TryParse(value, out var count)
                ? new GenericResource { DiscreteResourceSpec = new() { Kind = kind, Value = count } }
                : throw new CliException($"invalid generic-resource request `{pair}`, Named Generic Resources is not supported for service create or update");
        }
    }

    public static PlacementPreference Preference(string text)
    {
        KeyValue.Cut(text, out var descriptor);
        return new PlacementPreference { Spread = new() { SpreadDescriptor = descriptor ?? "" } };
    }

    public static IEnumerable<Ulimit> Ulimits(IEnumerable<string> texts) => texts.Select(Protocol.UlimitOption.Parse)
        .GroupBy(limit => limit.Name).Select(group => group.Last()).OrderBy(limit => limit.Name, StringComparer.Ordinal)
        .Select(limit => new Ulimit { Name = limit.Name, Hard = limit.Hard, Soft = limit.Soft });

    /// <summary><c>config://ID</c>, <c>file://NAME</c> or <c>registry://NAME</c>.</summary>
    public static CredentialSpec Credentials(string text)
    {
        var separator = text.IndexOf("://", StringComparison.Ordinal);
        var value = text[(separator + 3)..];
        return text[..separator] switch { "config" => new() { Config = value }, "file" => new() { File = value }, _ => new() { Registry = value } };
    }

    /// <summary>A line of the hosts file for each <c>name:address</c>.</summary>
    public static IEnumerable<string> Hosts(IEnumerable<string> texts) => texts.Select(FlagChecks.SplitHost).Select(host => $"{host.Address} {host.Name}");

    private static TimeSpan? Duration(FlagSet flags, string flag, TimeSpan? current) => flags.Changed(flag) ? flags.Duration(flag) : current;
}
