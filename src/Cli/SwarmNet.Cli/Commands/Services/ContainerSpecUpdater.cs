using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose.Notation;

namespace SwarmNet.Cli.Commands;

/// <summary>Writes the flags of <c>service update</c> into what each container of the service runs.</summary>
internal sealed class ContainerSpecUpdater
{
    private readonly FlagSet _flags;
    private readonly AddAndRemove _parts;
    private readonly ContainerSpec _container;
    private readonly ServiceReferences _references;

    public ContainerSpecUpdater(FlagSet flags, ContainerSpec container, ServiceReferences references)
    {
        _flags = flags;
        _parts = new AddAndRemove(flags);
        _container = container;
        _references = references;
    }

    public void Apply()
    {
        var labels = _parts.Map(_container.Labels, "container-label-add", "container-label-rm");
        _container.Labels = HostAccessLabels.Apply(labels, _flags, _flags.List("device-add"), _flags.List("device-rm"));
        UpdateEnvironment();
        _container.Image = Text("image", _container.Image);
        _container.Dir = Text("workdir", _container.Dir);
        _container.User = Text("user", _container.User);
        _container.Hostname = Text("hostname", _container.Hostname);
        _container.StopSignal = Text("stop-signal", _container.StopSignal);
        _container.Isolation = Text("isolation", _container.Isolation);
        _container.Args = Words("args", _container.Args);
        _container.Command = Words("entrypoint", _container.Command);
        _container.TTY = Bool("tty", _container.TTY);
        _container.ReadOnly = Bool("read-only", _container.ReadOnly);
        _container.Init = Bool("init", _container.Init);
        if (_flags.Changed("stop-grace-period"))
        {
            _container.StopGracePeriod = _flags.Duration("stop-grace-period");
        }

        if (_flags.Changed("oom-score-adj"))
        {
            _container.OomScoreAdj = _flags.Int("oom-score-adj");
        }

        if (_flags.Text("credential-spec") is { Length: > 0 } credentials)
        {
            (_container.Privileges ??= new()).CredentialSpec = ServiceFlagValues.Credentials(credentials);
        }

        UpdateMounts();
        _container.Groups = _parts.List(_container.Groups, "group-add", "group-rm");
        UpdateHosts();
        UpdateDns();
        _container.Sysctls = _parts.Map(_container.Sysctls, "sysctl-add", "sysctl-rm")?.OrNull();
        UpdateUlimits();
        UpdateCapabilities();
        _container.Healthcheck = ServiceFlagValues.Healthcheck(_flags, _container.Healthcheck);
        UpdateFiles();
    }

    private string? Text(string flag, string? current) => _flags.Changed(flag) ? _flags.Text(flag) : current;

    private bool? Bool(string flag, bool? current) => _flags.Changed(flag) ? _flags.IsSet(flag) : current;

    private IList<string>? Words(string flag, IList<string>? current) => _flags.Changed(flag) ? ShellWords.Split(_flags.Text(flag)).ToListOrNull() : current;

    private void UpdateEnvironment()
    {
        if (!_flags.ChangedAny("env-add", "env-rm"))
        {
            return;
        }

        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var variable in (_container.Env ?? []).Concat(ServiceFlagValues.Environment([], _flags.List("env-add"))))
        {
            variables[KeyValue.Cut(variable, out _)] = variable;
        }

        foreach (var meant in _flags.List("env-rm"))
        {
            if (!variables.Remove(meant) && variables.ContainsValue(meant))
            {
                variables.Remove(KeyValue.Cut(meant, out _));
            }
        }

        _container.Env = variables.Values.ToListOrNull();
    }

    private void UpdateMounts()
    {
        if (!_flags.ChangedAny("mount-add", "mount-rm"))
        {
            return;
        }

        var mounts = new Dictionary<string, Mount>(StringComparer.Ordinal);
        foreach (var mount in (_container.Mounts ?? []).Concat(_flags.List("mount-add").Select(MountParser.Parse)))
        {
            mounts[mount.Target!] = mount;
        }

        foreach (var target in _flags.List("mount-rm"))
        {
            foreach (var same in mounts.Keys.Where(key => key.TrimEnd('/') == target.TrimEnd('/')).ToList())
            {
                mounts.Remove(same);
            }
        }

        _container.Mounts = mounts.Values.OrderBy(mount => mount.Source ?? "", StringComparer.Ordinal)
            .ThenBy(mount => mount.Target, StringComparer.Ordinal).ToListOrNull();
    }

    private void UpdateHosts()
    {
        if (!_flags.ChangedAny("host-add", "host-rm"))
        {
            return;
        }

        var removed = _flags.List("host-rm").Select(text => text.Split([':', '='], 2).Select(part => part.Trim('[', ']')).ToArray()).ToList();
        _container.Hosts = (_container.Hosts ?? [])
            .Where(line => !removed.Any(host => line.Split(' ') is [var address, .. var names]
                && names.Contains(host[0]) && (host.Length == 1 || host[1].Length == 0 || host[1] == address)))
            .Concat(ServiceFlagValues.Hosts(_flags.List("host-add")))
            .Distinct().Order(StringComparer.Ordinal).ToListOrNull();
    }

    private void UpdateDns()
    {
        if (_flags.ChangedAny("dns-add", "dns-rm", "dns-option-add", "dns-option-rm", "dns-search-add", "dns-search-rm"))
        {
            var dns = _container.DNSConfig ??= new();
            dns.Nameservers = _parts.List(dns.Nameservers, "dns-add", "dns-rm");
            dns.Search = _parts.List(dns.Search, "dns-search-add", "dns-search-rm");
            dns.Options = _parts.List(dns.Options, "dns-option-add", "dns-option-rm");
        }
    }

    private void UpdateUlimits()
    {
        if (!_flags.ChangedAny("ulimit-add", "ulimit-rm"))
        {
            return;
        }

        var removed = _flags.List("ulimit-rm").Select(meant => KeyValue.Cut(meant, out _)).ToList();
        var limits = new SortedDictionary<string, Ulimit>(StringComparer.Ordinal);
        foreach (var limit in (_container.Ulimits ?? []).Where(limit => !removed.Contains(limit.Name)).Concat(ServiceFlagValues.Ulimits(_flags.List("ulimit-add"))))
        {
            limits[limit.Name] = limit;
        }

        _container.Ulimits = limits.Values.ToListOrNull();
    }

    /// <summary>Adding what was dropped takes the drop back, and the other way round; RESET clears a list.</summary>
    private void UpdateCapabilities()
    {
        if (!_flags.ChangedAny("cap-add", "cap-drop"))
        {
            return;
        }

        var add = Set(_container.CapabilityAdd ?? []);
        var drop = Set(_container.CapabilityDrop ?? []);
        var toAdd = Set(_flags.List("cap-add"));
        var toDrop = Set(_flags.List("cap-drop"));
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

        _container.CapabilityAdd = Ordered(add);
        _container.CapabilityDrop = Ordered(drop);

        static HashSet<string> Set(IEnumerable<string> names) => names.Select(Capabilities.Normalize).ToHashSet(StringComparer.Ordinal);

        static List<string>? Ordered(HashSet<string> names) => names.Contains("ALL") ? ["ALL"] : names.Order(StringComparer.Ordinal).ToListOrNull();
    }

    private void UpdateFiles()
    {
        if (_flags.ChangedAny("secret-add", "secret-rm"))
        {
            var kept = Removal.WithoutObjects(_container.Secrets ?? [], _flags.List("secret-rm"), "secret", secret => (secret.SecretID, secret.SecretName));
            _container.Secrets = kept.Concat(_references.Secrets(_flags.List("secret-add"))).ToListOrNull();
        }

        if (_flags.ChangedAny("config-add", "config-rm"))
        {
            var kept = Removal.WithoutObjects(_container.Configs ?? [], _flags.List("config-rm"), "config", config => (config.ConfigID, config.ConfigName));
            _container.Configs = kept.Concat(_references.Configs(_flags.List("config-add"))).ToListOrNull();
        }
    }
}
