using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose.Notation;

namespace SwarmNet.Cli.Commands;

/// <summary>Writes a service's flags into its container: the lists, and the flags that it shares with <c>run</c>.</summary>
internal sealed class ContainerSpecUpdater(FlagSet flags, ListFlags lists, ContainerSpec container)
{
    public void Apply()
    {
        var labels = lists.Map("container-label", container.Labels);
        container.Labels = HostAccessLabels.Apply(labels, flags, lists.Added("device"), lists.Removed("device"));
        container.Image = flags.Or(container.Image, "image", flags.Text);
        container.Dir = flags.Or(container.Dir, "workdir", flags.Text);
        container.User = flags.Or(container.User, "user", flags.Text);
        container.StopSignal = flags.Or(container.StopSignal, "stop-signal", flags.Text);
        container.Args = flags.Or(container.Args, "args", name => ShellWords.Split(flags.Text(name)).ToListOrNull());
        container.TTY = flags.Or(container.TTY, "tty", flags.IsSet);
        container.ReadOnly = flags.Or(container.ReadOnly, "read-only", flags.IsSet);
        container.OomScoreAdj = flags.Or(container.OomScoreAdj, "oom-score-adj", flags.Int);
        container.Healthcheck = ServiceFlagValues.Healthcheck(flags, container.Healthcheck);
        if (flags.Text("credential-spec") is { Length: > 0 } credentials)
        {
            (container.Privileges ??= new()).CredentialSpec = ServiceFlagValues.Credentials(credentials);
        }
        else if (flags.Changed("credential-spec"))
        {
            container.Privileges?.CredentialSpec = null;
        }

        UpdateLists();
        if (lists.IsNew)
        {
            var (add, drop) = Capabilities.Effective(flags.List("cap-add"), flags.List("cap-drop"));
            (container.CapabilityAdd, container.CapabilityDrop) = (add.ToListOrNull(), drop.ToListOrNull());
        }
        else if (flags.ChangedAny("cap-add", "cap-drop"))
        {
            UpdateCapabilities();
        }
    }

    private static string Name(string pair) => KeyValue.Cut(pair, out _);

    private static bool IsHost(string meant, string line) =>
        meant.Split([':', '='], 2).Select(part => part.Trim('[', ']')).ToArray() is var host
        && line.Split(' ') is [var address, .. var names] && names.Contains(host[0]) && (host is [_] or [_, ""] || host[1] == address);

    private void UpdateLists()
    {
        container.Groups = lists.Texts("group", container.Groups);
        container.Sysctls = lists.Map("sysctl", container.Sysctls)?.OrNull();
        container.Env = lists.Edit(
            "env", container.Env, texts => ServiceFlagValues.Environment(flags.List("env-file"), texts),
            (items, added, removed) =>
                items.Concat(added).LastBy(Name).Where(item => !removed.Contains(item) && !removed.Contains(Name(item))));
        container.Mounts = lists.Edit("mount", container.Mounts, texts => texts.Select(MountParser.Parse), (items, added, removed) => items
            .Concat(added).LastBy(mount => mount.Target!)
                .Where(mount => !removed.Any(path => path.TrimEnd('/') == mount.Target!.TrimEnd('/')))
            .OrderBy(mount => mount.Source ?? "", StringComparer.Ordinal).ThenBy(mount => mount.Target, StringComparer.Ordinal));
        container.Hosts = lists.Edit("host", container.Hosts, ServiceFlagValues.Hosts, (items, added, removed) =>
            items.Where(line => !removed.Any(meant => IsHost(meant, line))).Union(added).Order(StringComparer.Ordinal));
        container.Ulimits = lists.Edit("ulimit", container.Ulimits, ServiceFlagValues.Ulimits, (items, added, removed) => items
            .ExceptBy(removed.Select(Name), limit => limit.Name).Concat(added)
            .LastBy(limit => limit.Name).OrderBy(limit => limit.Name, StringComparer.Ordinal));
        if (lists.Changed("dns", "dns-option", "dns-search"))
        {
            var dns = container.DNSConfig ??= new();
            dns.Nameservers = lists.Texts("dns", dns.Nameservers);
            dns.Search = lists.Texts("dns-search", dns.Search);
            dns.Options = lists.Texts("dns-option", dns.Options);
        }
    }

    /// <summary>Adding what was dropped takes the drop back, and the other way round; RESET clears a list.</summary>
    private void UpdateCapabilities()
    {
        var add = Set(container.CapabilityAdd ?? []);
        var drop = Set(container.CapabilityDrop ?? []);
        var toAdd = Set(flags.List("cap-add"));
        var toDrop = Set(flags.List("cap-drop"));
        if (toAdd.Remove("RESET"))
        {
            add.Clear();
        }

        if (toDrop.Remove("RESET"))
        {
            drop.Clear();
        }

        toDrop.ExceptWith(toAdd);
        foreach (var name in toDrop.Where(name => !add.Remove(name)))
        {
            drop.Add(name);
        }

        foreach (var name in toAdd.Where(name => !drop.Remove(name)))
        {
            add.Add(name);
        }

        container.CapabilityAdd = Ordered(add);
        container.CapabilityDrop = Ordered(drop);

        static HashSet<string> Set(IEnumerable<string> names) => names.Select(Capabilities.Normalize).ToHashSet(StringComparer.Ordinal);

        static List<string>? Ordered(HashSet<string> names) => names.Contains("ALL") ? ["ALL"] : names.Order(StringComparer.Ordinal).ToListOrNull();
    }
}
