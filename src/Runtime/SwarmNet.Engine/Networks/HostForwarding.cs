using SwarmNet.Engine.Firewall;
using SwarmNet.Linux;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Overlay.Repairs;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Networks;

/// <summary>
/// Knows who has turned forwarding on in one family. If that is we, a <see cref="ForwardingGuard"/> keeps the host from routing for its
/// neighbours. Thread-safe.
/// </summary>
internal sealed class HostForwarding(HostEdgeOptions options, NfFamily family, IReadOnlyList<string> keptLinks)
{
    private readonly Lock _lock = new();
    private Origin? _origin;
    private ForwardingLinks _links = new();

    private enum Origin
    {
        /// <summary>It was off until we needed it.</summary>
        Ours,

        /// <summary>The host forwarded before.</summary>
        Hosts,

        /// <summary>It was on, and a release that kept no record had been running.</summary>
        Unknown,
    }

    private string Version => family == NfFamily.Ip ? "ipv4" : "ipv6";

    private string Setting => $"net.{Version}.conf.all.forwarding";

    private string? RecordPath => options.ForwardingRecordPath is { } path ? $"{path}.{Version}" : null;

    private bool IsMeantToRoute =>
        options.Routes || SysctlFiles.TurnsOn(family == NfFamily.Ip ? [Setting, "net.ipv4.ip_forward"] : [Setting]);

    private UnroutedLinks Links => field ??= new(RecordPath is { } path ? $"{path}.links" : null, keptLinks, family == NfFamily.Ip6);

    /// <summary>Lets the guard follow the host's forward rules.</summary>
    public void Follow(IReadOnlyList<IFirewall> firewalls)
    {
        using var held = _lock.EnterScope();
        if (_origin == Origin.Ours)
        {
            Links.Follow(firewalls);
            Repair();
        }
    }

    /// <summary>Puts the guard in place if it is wanted. It must be called before anything that may turn forwarding on.</summary>
    public IReadOnlyList<Repair> Repair(bool inspectOnly = false)
    {
        using var held = _lock.EnterScope();
        using var host = NetworkNamespace.OpenCurrent();
        if (host.TryGetSysctl(Setting) is null)
        {
            return [];
        }

        using var guard = new ForwardingGuard(null, family);
        var (before, origin) = (_origin, FindOrigin(host, guard));
        var isWanted = origin == Origin.Ours && !IsMeantToRoute;
        var linksBefore = _links;
        guard.Links = _links = isWanted && !inspectOnly ? Links.Observe(host) : _links;
        if (inspectOnly)
        {
            return isWanted && before == Origin.Ours ? guard.Repair(inspectOnly: true) : [];
        }

        var repairs = isWanted ? guard.Repair() : [];
        if (!isWanted)
        {
            guard.Delete();
        }

        options.Problems.Set(
            $"forwarding/{Version}",
            isWanted && family == NfFamily.Ip ? Links.FindLeftovers() : origin == Origin.Unknown && !IsMeantToRoute ? [Doubt()] : []);
        Remember(origin);
        return before == Origin.Ours && linksBefore == _links ? repairs : [];
    }

    /// <summary>
    /// Turns forwarding off again, if we had turned it on. Another program with a bridge or a tunnel may have come to rely on it, and
    /// then it stays on, with its guard.
    /// </summary>
    public void Release(Func<string, bool> isOurLink)
    {
        using var held = _lock.EnterScope();
        using var netlink = Rtnetlink.Open();
        var links = netlink.GetLinks();
        options.Problems.Set($"forwarding/{Version}");
        if (_origin != Origin.Ours || IsMeantToRoute
            || links.Any(link => link.IsUp && link.Name != "lo" && !ForwardingGuard.IsCard(link) && !isOurLink(link.Name)))
        {
            return;
        }

        using var host = NetworkNamespace.OpenCurrent();
        host.SetSysctl(Setting, "0");
        var forced = links.Select(link => link.Name).Append("default").Select(name => $"net/{Version}/conf/{name}/force_forwarding");
        foreach (var setting in forced.Where(setting => host.TryGetSysctl(setting) == "1"))
        {
            host.SetSysctl(setting, "0");
        }

        using var guard = new ForwardingGuard(null, family);
        guard.Delete();
        Links.Forget();
        _origin = null;
    }

    private Origin FindOrigin(NetworkNamespace host, ForwardingGuard guard)
    {
        if (_origin == Origin.Ours || guard.Exists)
        {
            return Origin.Ours;
        }

        using var netlink = Rtnetlink.Open();
        if (host.TryGetSysctl(Setting) == "0" && !HasForwardingCard(host, netlink))
        {
            return Origin.Ours;
        }

        // Without our link, a record is from before the last boot.
        return _origin ?? (netlink.FindLink(options.GatewayBridge) is null ? Origin.Hosts : Recall() ?? Origin.Unknown);
    }

    /// <summary>IPv4 can forward for single cards, as systemd-networkd arranges it.</summary>
    private bool HasForwardingCard(NetworkNamespace host, Rtnetlink netlink) => family == NfFamily.Ip
        && netlink.GetLinks().Any(
            link => ForwardingGuard.IsCard(link) && host.TryGetSysctl($"net/ipv4/conf/{link.Name}/forwarding") == "1");

    private Origin? Recall() =>
        RecordPath is { } path && StoredPath.IsFile(path) && Enum.TryParse<Origin>(File.ReadAllText(path), out var origin) ? origin : null;

    private void Remember(Origin origin)
    {
        var isNew = origin != _origin;
        _origin = origin;
        if (isNew && RecordPath is { } path)
        {
            try
            {
                DurableFile.ReplaceUnsynced(path, System.Text.Encoding.ASCII.GetBytes($"{origin}"), DurableFile.Public);
            }
            catch (IOException)
            {
                // A full run folder must not keep containers from starting. The next start reports what it cannot tell.
            }
        }
    }

    private NodeProblem Doubt() => new()
    {
        Kind = NodeProblem.Types.Area.Firewall,
        Subject = family == NfFamily.Ip ? "IPv4 forwarding" : "IPv6 forwarding",
        Text = "the host may route for its neighbours: an earlier release may have turned forwarding on, "
            + "which cannot be told until it boots",
        Remedy = "reboot the host, or set ip-forward-no-drop in its daemon.json if it is meant to route",
        IsWarning = true,
    };
}
