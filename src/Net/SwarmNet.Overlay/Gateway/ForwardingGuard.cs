using System.Text;
using SwarmNet.Linux;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Gateway;

/// <summary>
/// Keeps a host that forwards for its containers from becoming a router. It drops the packets of one family that enter and leave by the
/// host's own cards, VLANs or bonds without being translated. Bridges and tunnels count only if <see cref="Links"/> names them.
/// Not thread-safe.
/// </summary>
public sealed class ForwardingGuard : IDisposable
{
    /// <summary>The name of its table in each family.</summary>
    public const string TableName = "swarmnet_forwarding";

    private const int NameLength = 16; // IFNAMSIZ
    private const string Unrouted = "unrouted", Routed = "routed_on_purpose";

    // The forward hook cannot know whether a flow's first packet will be translated. It tags that packet in its priority, because other
    // programs route by its mark.
    private const uint Tag = 0xfffe5357;

    // The kernel runs a NAT chain only for a first packet that no earlier one has translated, so other packets pay nothing for it.
    private const int AfterAllNat = int.MaxValue - 1;

    // These are cards whatever their names are. So is a link without a kind, which a driver has made.
    private static readonly string[] _cardKinds = ["bond", "ipoib", "team", "vlan"];

    // A host that is itself a container has one of these as its card, under a card's name.
    private static readonly string[] _virtualKinds = ["ipvlan", "macvlan", "veth"];
    private static readonly string[] _cardNames = ["en", "eth"];

    // The links of these hypervisors have no kind either.
    private static readonly string[] _guestNames = ["vboxnet", "vif", "vmnet"];

    private readonly NfTablesSocket _socket;
    private readonly ManagedNfTable _table;

    /// <summary>Opens a socket, and changes nothing yet.</summary>
    /// <param name="host">The host's namespace; null for that of the process.</param>
    /// <param name="family"><see cref="NfFamily.Ip"/> or <see cref="NfFamily.Ip6"/>.</param>
    public ForwardingGuard(NetworkNamespace? host, NfFamily family)
    {
        _socket = NfTablesSocket.Open(host);
        var table = new NfTable(family, TableName);
        _table = new(_socket, table, () => Define(table));
    }

    /// <summary>What the next <see cref="Repair"/> puts in force besides the cards.</summary>
    public ForwardingLinks Links { get; set; } = new();

    /// <summary>Whether the host has the table, which an earlier process may have made.</summary>
    public bool Exists => _table.Exists;

    /// <summary>Whether the rules take a link for one of the host's own cards.</summary>
    public static bool IsCard(LinkEntry link) => link.Kind switch
    {
        null or "" => link.Name != "lo" && !HasPrefix(link, _guestNames),
        var kind => _cardKinds.Contains(kind) || (_virtualKinds.Contains(kind) && HasPrefix(link, _cardNames)),
    };

    /// <summary>Makes the table, or corrects it.</summary>
    /// <param name="inspectOnly">Whether to change nothing.</param>
    /// <returns>What was different.</returns>
    public IReadOnlyList<Repair> Repair(bool inspectOnly = false) => _table.Repair(inspectOnly);

    /// <summary>Removes the table, if it exists.</summary>
    public void Delete() => _table.Delete();

    /// <summary>Closes the socket. The table stays.</summary>
    public void Dispose() => _socket.Dispose();

    private static bool HasPrefix(LinkEntry link, string[] prefixes) =>
        Array.Exists(prefixes, prefix => link.Name.StartsWith(prefix, StringComparison.Ordinal));

    private static byte[] Padded(string name) => [.. Encoding.UTF8.GetBytes(name).Concat(new byte[NameLength]).Take(NameLength)];

    private NfTablesBatch Define(NfTable table)
    {
        NfTablesBatch batch = new NfTablesBatch().ReplaceTable(table).AddChain(table, "leaving").AddChain(table, "routed")
            .AddBaseChain(table, "entering", NfChainType.Filter, NfHook.Forward, NfPriority.SourceNat)
            .AddBaseChain(table, "untranslated", NfChainType.Nat, NfHook.Postrouting, AfterAllNat);
        batch.AddRule(table, "entering").ConntrackStatus(ConntrackStatus.SourceNat | ConntrackStatus.DestinationNat).Accept();
        DefineLinks(batch, table);
        AskForCard(batch, table, "entering", isEntering: true, "leaving");
        AskForCard(batch, table, "leaving", isEntering: false, "routed");
        batch.AddRule(table, "routed").ConntrackState(NfCtState.New).Not.ConntrackStatus(ConntrackStatus.Confirmed)
            .Immediate(NfRegister.Reg1, BitConverter.GetBytes(Tag)).SetMeta(NfMetaKey.Priority, NfRegister.Reg1).Accept();
        batch.AddRule(table, "routed").Drop();
        batch.AddRule(table, "untranslated").Meta(NfMetaKey.Priority, NfRegister.Reg1).Equal(NfRegister.Reg1, BitConverter.GetBytes(Tag))
            .Drop();
        return batch;
    }

    private void DefineLinks(NfTablesBatch batch, NfTable table)
    {
        if (Links.Routed.Count > 0)
        {
            AddSet(Routed, NfType.Concat(NfType.InterfaceName, NfType.InterfaceName),
                Links.Routed.Select(static pair => (byte[])[.. Padded(pair.From), .. Padded(pair.To)]));
            batch.AddRule(table, "entering").In(Routed, NfField.InInterfaceName, NfField.OutInterfaceName).Accept();
            batch.AddRule(table, "entering").ConntrackDirection(NfCtDirection.Reply)
                .In(Routed, NfField.OutInterfaceName, NfField.InInterfaceName).Accept();
        }

        if (Links.Unrouted.Count > 0)
        {
            AddSet(Unrouted, NfType.InterfaceName, Links.Unrouted.Select(Padded));
            batch.AddRule(table, "entering").In(Unrouted, NfField.InInterfaceName).Goto("leaving");
            batch.AddRule(table, "leaving").In(Unrouted, NfField.OutInterfaceName).Goto("routed");
        }

        void AddSet(string name, NfType type, IEnumerable<byte[]> keys) =>
            batch.AddSet(table, new NfSet { Name = name, Key = type }).AddKeys(table, name, keys);
    }

    /// <summary>Adds the rules of <see cref="IsCard"/>. A rule that asks for the kind of a link without one does not match.</summary>
    private static void AskForCard(NfTablesBatch batch, NfTable table, string chain, bool isEntering, string next)
    {
        Array.ForEach(_cardKinds, kind => Kind(NfCompare.Equal, kind).Goto(next));
        foreach (string kind in _virtualKinds)
        {
            Array.ForEach(_cardNames, prefix => Named(Kind(NfCompare.Equal, kind), prefix).Goto(next));
        }

        Kind(NfCompare.NotEqual, _cardKinds[0]).Accept();
        Array.ForEach(_guestNames, prefix => Named(batch.AddRule(table, chain), prefix).Accept());
        batch.AddRule(table, chain).Goto(next);

        NfRule Named(NfRule rule, string prefix) => isEntering ? rule.InInterface(prefix + "*") : rule.OutInterface(prefix + "*");

        NfRule Kind(NfCompare comparison, string kind) => batch.AddRule(table, chain)
            .Meta(isEntering ? NfMetaKey.InInterfaceKind : NfMetaKey.OutInterfaceKind, NfRegister.Reg1)
            .Compare(NfRegister.Reg1, comparison, Padded(kind));
    }
}
