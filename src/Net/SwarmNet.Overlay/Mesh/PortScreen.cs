using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// The table, of one family, that refuses what a <see cref="PortScope"/> does not allow, before anything is translated or proxied. It is there only while a port has a scope, and its chains
/// are of the type that sees a flow's first packet alone: one lookup. Not thread-safe.
/// </summary>
internal sealed class PortScreen(NfTablesSocket socket, NfFamily family)
{
    public const string TableName = "swarmnet_scopes";

    private const string Inbound = "prerouting";
    private const string Own = "output";

    private static readonly IPNetwork _loopback = IPNetwork.Parse("127.0.0.0/8");

    private readonly NfTable _table = new(family, TableName);
    private readonly NfTable _next = new(family, TableName + "_next");

    private List<Scoped> _inForce = [];

    // The addresses on which a scoped port is somebody else's.
    private List<GuardedPort> _exempt = [];

    // False while the kernel may have more: of an earlier process, or of a change that failed.
    private bool _isSettled;

    /// <summary>Runs what publishes these ports while the scopes of before and the new ones both hold: no port is open to more for a moment, as it comes or as it goes.</summary>
    public T Around<T>(IReadOnlyList<PublishedPort> ports, Func<T> publish)
    {
        List<Scoped> wanted = [.. ports.Where(static port => port.Scope is not null).Select(static port => new Scoped(port.Protocol, port.Port, port.LastPort, port.Scope!))];
        List<GuardedPort> exempt = family != NfFamily.Ip ? [] :
        [
            .. ports.Where(static port => port.Scope is not null)
                .SelectMany(static port => port.Except.SelectMany(address => ExemptPorts.Each(port with { HostIp = address }))),
        ];
        if (_isSettled && _inForce.SequenceEqual(wanted) && _exempt.SequenceEqual(exempt))
        {
            return publish();
        }

        (_isSettled, _exempt) = (false, exempt);
        if (wanted.Count > 0)
        {
            Managed(_next, wanted).Write();
        }

        T result = publish();
        Settle(wanted);
        return result;
    }

    public List<Repair> Repair(bool inspectOnly) => _inForce.Count > 0 ? Managed(_table, _inForce).Repair(inspectOnly) : [];

    public void Delete() => Settle([]);

    private static string ChainOf(string hook, int scope) => $"{hook}_{scope}";

    private void Settle(List<Scoped> wanted)
    {
        if (wanted.Count > 0)
        {
            Managed(_table, wanted).Write();
        }
        else
        {
            Managed(_table, wanted).Delete();
        }

        Managed(_next, wanted).Delete();
        (_inForce, _isSettled) = (wanted, true);
    }

    private ManagedNfTable Managed(NfTable table, List<Scoped> ports) => new(socket, table, () => Define(table, ports));

    private NfTablesBatch Define(NfTable table, List<Scoped> ports)
    {
        NfTablesBatch batch = new NfTablesBatch().ReplaceTable(table).AddChain(table, "refuse");

        // Asking for the state has flows tracked, also where the ports are only proxied; chains of this type see no others.
        batch.AddRule(table, "refuse").ConntrackState(NfCtState.New).Tcp.RejectWithReset();
        batch.AddRule(table, "refuse").Reject();
        List<IGrouping<PortScope, Scoped>> scopes = [.. ports.GroupBy(static port => port.Scope)];
        for (int i = 0; i < scopes.Count; i++)
        {
            DefineScope(batch, table, i, scopes[i].Key);
        }

        foreach ((string chain, NfHook hook) in new[] { (Inbound, NfHook.Prerouting), (Own, NfHook.Output) })
        {
            string map = $"{chain}_ports";
            NfElements elements = batch.AddSet(table, new NfSet { Name = map, Key = NfType.Concat(NfType.InetProtocol, NfType.InetService), Data = NfType.Verdict }).AddElements(table, map);
            for (int i = 0; i < scopes.Count; i++)
            {
                foreach (Scoped port in scopes[i])
                {
                    for (int number = port.Port; number <= port.LastPort; number++)
                    {
                        elements.Verdict([MeshWishes.Number(port.Protocol), 0, 0, 0, (byte)(number >> 8), (byte)number, 0, 0], NfVerdict.Jump, ChainOf(chain, i));
                    }
                }
            }

            elements.End().AddBaseChain(table, chain, NfChainType.Nat, hook, NfPriority.DestinationNat - 10);
            ExemptPorts.Append(batch, table, chain, _exempt);
            batch.AddRule(table, chain).Meta(NfMetaKey.L4Protocol, NfRegister.R0).DestinationPort(NfRegister.R1)
                .Lookup(map, NfRegister.R0, NfRegister.Verdict).End();
        }

        return batch;
    }

    private void DefineScope(NfTablesBatch batch, NfTable table, int index, PortScope scope)
    {
        (string inbound, string own, string addresses) = (ChainOf(Inbound, index), ChainOf(Own, index), ChainOf("addresses", index));
        batch.AddChain(table, inbound).AddChain(table, own).AddChain(table, addresses);
        if (scope.HostIps is not null)
        {
            foreach (IPNetwork prefix in scope.HostIps.Where(IsOfFamily))
            {
                batch.AddRule(table, addresses).DestinationIn(prefix).Return();
            }

            batch.AddRule(table, addresses).Goto("refuse");
        }

        batch.AddRule(table, inbound).Not.DestinationIsLocal().Return();
        batch.AddRule(table, own).Not.DestinationIsLocal().Return();
        if (family == NfFamily.Ip)
        {
            // A neighbour can send to 127.0.0.1, and translation comes before the kernel's check of that. The proxy of IPv6 does so rightly.
            batch.AddRule(table, inbound).DestinationIn(_loopback).Drop();
            batch.AddRule(table, own).Destination(IPAddress.Loopback).Return();
        }

        batch.AddRule(table, own).Jump(addresses);
        batch.AddRule(table, inbound).Jump(addresses);
        if (scope.Clients is not null)
        {
            foreach (IPNetwork prefix in scope.Clients.Where(IsOfFamily))
            {
                batch.AddRule(table, inbound).SourceIn(prefix).Return();
            }

            batch.AddRule(table, inbound).Goto("refuse");
        }
    }

    private bool IsOfFamily(IPNetwork prefix) => (prefix.BaseAddress.AddressFamily == AddressFamily.InterNetwork) == (family == NfFamily.Ip);

    private readonly record struct Scoped(ProtocolType Protocol, ushort Port, ushort LastPort, PortScope Scope);
}
