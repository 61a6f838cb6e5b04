using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary>Parts of a service's spec that create and update make from the same flags.</summary>
internal static class ServiceFlagValues
{
    /// <summary>Variables of files and flags; a bare KEY takes its value from this program's environment.</summary>
    public static List<string> Environment(IEnumerable<string> files, IEnumerable<string> flags) =>
        [.. files.SelectMany(file => KeyValueFile.Read(file, System.Environment.GetEnvironmentVariable)), .. flags.Select(Filled)];

    private static string Filled(string variable) =>
        variable.Contains('=', StringComparison.Ordinal) || System.Environment.GetEnvironmentVariable(variable) is not { } value ? variable : $"{variable}={value}";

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

        if (flags.Changed("health-cmd"))
        {
            check.Test = flags.Text("health-cmd") is { Length: > 0 } command ? ["CMD-SHELL", command] : null;
        }

        check.Retries = flags.Or(check.Retries, "health-retries", flags.Int);
        check.Interval = flags.Or(check.Interval, "health-interval", flags.Duration);
        check.Timeout = flags.Or(check.Timeout, "health-timeout", flags.Duration);
        check.StartPeriod = flags.Or(check.StartPeriod, "health-start-period", flags.Duration);
        check.StartInterval = flags.Or(check.StartInterval, "health-start-interval", flags.Duration);
        return check;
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
        .LastBy(limit => limit.Name).OrderBy(limit => limit.Name, StringComparer.Ordinal)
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

    /// <summary>The value of a flag that was given, else the current one.</summary>
    public static T? Or<T>(this FlagSet flags, T? current, string name, Func<string, T?> get)
        where T : class => flags.Changed(name) ? get(name) : current;

    public static T? Or<T>(this FlagSet flags, T? current, string name, Func<string, T> get)
        where T : struct => flags.Changed(name) ? get(name) : current;

    /// <summary>The last item of each key, in the place of the first.</summary>
    public static IEnumerable<T> LastBy<T>(this IEnumerable<T> items, Func<T, string> key) =>
        items.GroupBy(key).Select(same => same.Last());
}
