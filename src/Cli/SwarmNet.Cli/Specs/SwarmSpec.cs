using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Features;

namespace SwarmNet.Cli.Specs;

/// <summary>The cluster's settings from the flags of <c>swarm init</c>, <c>swarm update</c> and <c>swarm ca</c>.</summary>
internal static class SwarmSpec
{
    /// <summary>What init sends: only what was asked for, zero elsewhere.</summary>
    public static Spec New(FlagSet flags)
    {
        if (flags.IsSet("force-new-cluster")
            && LabelFlag.OfSwarm.Select(flag => flag.Name).Append("allow-privileged").FirstOrDefault(flags.Changed) is { } setting)
        {
            throw new CliException($"--force-new-cluster keeps the swarm's settings: change --{setting} afterwards, with 'swarm update'");
        }

        var spec = new Spec { Orchestration = new(), Raft = new(), Dispatcher = new(), CAConfig = new(), TaskDefaults = new(), EncryptionConfig = new() };
        Merge(spec, flags);
        return spec;
    }

    /// <summary>Writes the flags that were given into a spec.</summary>
    public static void Merge(Spec spec, FlagSet flags)
    {
        if (flags.Changed("task-history-limit"))
        {
            (spec.Orchestration ??= new()).TaskHistoryRetentionLimit = flags.Int("task-history-limit");
        }

        if (flags.Changed("dispatcher-heartbeat"))
        {
            (spec.Dispatcher ??= new()).HeartbeatPeriod = flags.Duration("dispatcher-heartbeat");
        }

        MergeCa(spec, flags);
        if (flags.Changed("snapshot-interval"))
        {
            (spec.Raft ??= new()).SnapshotInterval = flags.UInt("snapshot-interval");
        }

        if (flags.Changed("max-snapshots"))
        {
            (spec.Raft ??= new()).KeepOldSnapshots = flags.UInt("max-snapshots");
        }

        if (flags.Changed("allow-privileged"))
        {
            (spec.Labels ??= new Dictionary<string, string>())[Protocol.HostAccess.PolicyLabel] = flags.IsSet("allow-privileged") ? "true" : "false";
        }

        // An unset shell variable must not remove the limit.
        if (flags.Changed("reach") && flags.Text("reach").Length == 0)
        {
            throw new CliException("--reach must be all, read or none");
        }

        spec.Labels = LabelFlag.Apply(LabelFlag.OfSwarm, flags, spec.Labels)!;
        if (flags.Changed("autolock"))
        {
            (spec.EncryptionConfig ??= new()).AutoLockManagers = flags.IsSet("autolock");
        }
    }

    public static void MergeCa(Spec spec, FlagSet flags)
    {
        if (flags.Changed("cert-expiry"))
        {
            (spec.CAConfig ??= new()).NodeCertExpiry = flags.Duration("cert-expiry");
        }

        if (flags.Changed("external-ca"))
        {
            (spec.CAConfig ??= new()).ExternalCAs = [.. flags.List("external-ca").Select(ExternalCa)];
        }
    }

    /// <summary><c>protocol=cfssl,url=https://...,cacert=FILE</c>; other keys are options.</summary>
    public static ExternalCA ExternalCa(string text)
    {
        var options = new Dictionary<string, string>();
        var result = new ExternalCA { Options = options };
        foreach (var field in Csv.Fields(text))
        {
            var key = KeyValue.Cut(field, out var value);
            if (value is null)
            {
                throw new FormatException($"invalid field '{field}' must be a key=value pair");
            }

            switch (key.ToLowerInvariant())
            {
                case "protocol" when value.Equals("cfssl", StringComparison.OrdinalIgnoreCase):
                    result.Protocol = "cfssl";
                    break;
                case "protocol":
                    throw new FormatException($"unrecognized external CA protocol {value}");
                case "url":
                    result.URL = value;
                    break;
                case "cacert":
                    result.CACert = File.Exists(value)
                        ? BoundedInput.Text(value)
                        : throw new FormatException($"unable to read CA cert for external CA: open {value}: no such file or directory");
                    break;
                default:
                    options[key] = value;
                    break;
            }
        }

        if (result.Protocol.Length == 0)
        {
            throw new FormatException("the external-ca option needs a protocol= parameter");
        }

        return result.URL.Length > 0 ? result : throw new FormatException("the external-ca option needs a url= parameter");
    }
}
