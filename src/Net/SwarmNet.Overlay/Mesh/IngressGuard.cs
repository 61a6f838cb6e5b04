using System.Net;
using SwarmNet.Netlink;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// Lets only published ports, and the answers to a server's own requests, into its namespace from the ingress overlay. The rules are in
/// that namespace, so they hold on the fast path and with every balancer, and they need no connection tracking. Thread-safe.
/// </summary>
public sealed class IngressGuard : IDisposable
{
    /// <summary>The name of its table, whose family is <c>inet</c>.</summary>
    public const string TableName = "swarmnet_served";

    private readonly Lock _lock = new();
    private readonly NfTablesSocket _socket;
    private readonly ManagedNfTable _table;
    private IngressGuardRules _rules;

    // The namespace's generation of rules at which the table was last found intact.
    private uint? _intactAt;

    private IngressGuard(IngressGuardRules rules, NfTablesSocket socket)
    {
        (_rules, _socket) = (rules, socket);
        _table = new(socket, IngressGuardRules.Table, () => _rules.Define(new NfTablesBatch().ReplaceTable(IngressGuardRules.Table)))
        {
            Ignores = static difference => difference is { Object: NfObjectKind.Element, Name: IngressGuardRules.Requests },
            Refill = batch => _rules.Define(batch),
        };
    }

    /// <summary>Makes the rules, or adopts and corrects those of an earlier process.</summary>
    /// <param name="options">The server and its ports.</param>
    /// <param name="entries">As for <see cref="SetEntries"/>.</param>
    /// <param name="admitsPublishedPorts">As for <see cref="AdmitPublishedPorts"/>.</param>
    /// <exception cref="NetlinkException">The kernel refuses the rules.</exception>
    public static IngressGuard Open(IngressGuardOptions options, IEnumerable<IPAddress> entries, bool admitsPublishedPorts = false)
    {
        var rules = new IngressGuardRules(options) { AdmitsPublishedPorts = admitsPublishedPorts }.WithEntries(entries);
        var guard = new IngressGuard(rules, NfTablesSocket.Open(options.Namespace));
        try
        {
            guard._table.Repair(inspectOnly: false);
            return guard;
        }
        catch
        {
            guard.Dispose();
            throw;
        }
    }

    /// <summary>Names all entry hosts by their overlay addresses. Without a restricted port, the list is not read.</summary>
    /// <exception cref="NetlinkException">The kernel refuses the change.</exception>
    public void SetEntries(IEnumerable<IPAddress> entries)
    {
        lock (_lock)
        {
            (IngressGuardRules before, _rules) = (_rules, _rules.WithEntries(entries));
            if (!_rules.Entries.SetEquals(before.Entries) && !_socket.TryExecute(_rules.ChangeEntries(before)))
            {
                _table.Repair(inspectOnly: false);
            }
        }
    }

    /// <summary>Also lets in the published numbers of the open ports, for <see cref="ReturnPath.RedirectPublishedPorts"/>.</summary>
    /// <exception cref="NetlinkException">The kernel refuses the change.</exception>
    public void AdmitPublishedPorts()
    {
        lock (_lock)
        {
            if (!_rules.AdmitsPublishedPorts)
            {
                _rules = _rules with { AdmitsPublishedPorts = true };
                _table.Repair(inspectOnly: false);
            }
        }
    }

    /// <summary>Compares the kernel's table with the rules, and corrects it.</summary>
    /// <param name="inspectOnly">Whether to change nothing.</param>
    /// <returns>What was different.</returns>
    public IReadOnlyList<Repair> Repair(bool inspectOnly = false)
    {
        lock (_lock)
        {
            uint generation = _socket.GetGeneration();
            List<Repair> repairs = generation == _intactAt ? [] : _table.Repair(inspectOnly);
            _intactAt = repairs.Count == 0 ? generation : null;
            return repairs;
        }
    }

    /// <summary>Closes its socket. The rules stay until the namespace ends.</summary>
    public void Dispose() => _socket.Dispose();
}
