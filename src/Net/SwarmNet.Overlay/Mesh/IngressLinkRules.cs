using System.Buffers.Binary;
using System.Net;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Firewall;
using SwarmNet.Overlay.Gateway;
using static SwarmNet.Netlink.NfTables.NfRegister;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// The table of an <see cref="IngressLink"/>. It hides backends' addresses from the host's routing: while a packet is routed, it carries
/// <see cref="Placeholder"/> in place of the backend's address, which is then restored from the flow. Pure.
/// <code>
///   request   prerouting: DNAT, daddr = placeholder  → route →  forward: daddr = backend
///   reply     prerouting: saddr = placeholder        → route →  forward: saddr = backend → postrouting: DNAT undone
///   local     output: mark, DNAT (which routes once itself), daddr = placeholder → route → daddr = backend
/// </code>
/// </summary>
/// <param name="options">The mesh's.</param>
/// <param name="address">The host's address on the ingress overlay; null while it has no interface there.</param>
/// <param name="targets">What is published.</param>
/// <param name="forwardsIdentical">Whether other hosts may reach <see cref="IngressTargets.Identical"/>.</param>
internal sealed class IngressLinkRules(RoutingMeshOptions options, IPAddress? address, IngressTargets targets, bool forwardsIdentical)
{
    public const string TableName = "swarmnet_ingress";

    /// <summary>Set on a local packet for the duration of DNAT, which drops the packet unless it finds some route to the backend.</summary>
    public const uint Mark = 0x5300_0000;

    public const uint MarkMask = 0xff00_0000;

    /// <summary>How many different MTUs of backends get a route of their own.</summary>
    public const int MaxPathMtus = 16;

    /// <summary>Link-local, and reserved from autoconfiguration (RFC 3927 §2.1). It never appears on a wire.</summary>
    public static readonly IPAddress Placeholder = IPAddress.Parse("169.254.255.253");

    /// <summary>The range of <see cref="Placeholder"/>. Its first addresses stand in for backends with a smaller MTU.</summary>
    public static readonly IPNetwork Placeholders = IPNetwork.Parse("169.254.255.224/27");

    public static readonly NfTable Table = new(NfFamily.Ip, TableName);

    private const string Ports = "ports";
    private const string Backends = "backends";
    private const string Identical = "identical";
    private const int SourceOffset = 12;
    private const int DestinationOffset = 16;

    // Before all filters of their hook, so that these see real addresses.
    private const int RestorePriority = -400;

    private static readonly IPNetwork _loopback = IPNetwork.Parse("127.0.0.0/8");

    /// <summary>The transaction that makes the whole table.</summary>
    public NfTablesBatch Define()
    {
        var batch = new NfTablesBatch();
        batch.ReplaceTable(Table)
            .AddSet(Table, new NfSet { Name = Ports, Key = NfType.Concat(NfType.InetProtocol, NfType.InetService) })
            .AddSet(Table, new NfSet { Name = Backends, Key = NfType.Ipv4Address })
            .AddSet(Table, new NfSet { Name = MeshRules.Translated, Key = NfType.Ipv4Address })
            .AddSet(Table,
                new NfSet { Name = Identical, Key = NfType.Concat(NfType.InetProtocol, NfType.InetService, NfType.Ipv4Address) });
        AppendChange(batch, new IngressTargets(), targets);
        NfElements identical = batch.AddElements(Table, Identical);
        Span<byte> key = stackalloc byte[12];
        foreach ((uint port, uint backend) in targets.Identical)
        {
            WritePort(port, key);
            BinaryPrimitives.WriteUInt32BigEndian(key[8..], backend);
            identical.Key(key);
        }

        identical.End();
        DefineRequests(batch);
        DefineForwarded(batch);
        DefineLocal(batch);
        if (address is not null)
        {
            // Ahead of the gateway's masquerading.
            batch.AddBaseChain(Table, "postrouting", NfChainType.Nat, NfHook.Postrouting, NfPriority.SourceNat - 1);
            Translate(Outgoing().DestinationIn(MeshRules.Translated));
            Translate(Outgoing().Sctp);
            Translate(Outgoing().Source(Placeholder));
            Translate(Outgoing().FromHostBridge());
            foreach (IPv4Prefix source in options.LocalSources)
            {
                Translate(Outgoing().SourceIn(new IPNetwork(source.Network, source.Length)));
            }
        }

        return batch;

        NfRule Outgoing() => batch.AddRule(Table, "postrouting").OutInterface(options.IngressInterface);

        void Translate(NfRule rule) => rule.SourceNatTo(address);
    }

    /// <summary>Encodes a change of all sets but that of <see cref="IngressTargets.Identical"/>, which has rules of its own.</summary>
    public static NfTablesBatch AppendChange(NfTablesBatch batch, IngressTargets from, IngressTargets to)
    {
        Change(Ports, from.Ports, to.Ports);
        Change(Backends, from.Backends, to.Backends);
        Change(MeshRules.Translated, from.Translated, to.Translated);
        return batch;

        void Change(string set, HashSet<uint> before, HashSet<uint> after)
        {
            Write(batch.DeleteElements(Table, set), before.Where(value => !after.Contains(value)), set == Ports);
            Write(batch.AddElements(Table, set), after.Where(value => !before.Contains(value)), set == Ports);
        }

        static void Write(NfElements elements, IEnumerable<uint> values, bool arePorts)
        {
            Span<byte> key = stackalloc byte[arePorts ? 8 : 4];
            foreach (uint value in values)
            {
                BinaryPrimitives.WriteUInt32BigEndian(key, value);
                if (arePorts)
                {
                    WritePort(value, key);
                }

                elements.Key(key);
            }

            elements.End();
        }
    }

    private static void WritePort(uint port, Span<byte> key)
    {
        key.Clear();
        key[0] = (byte)(port >> 16);
        BinaryPrimitives.WriteUInt16BigEndian(key[4..], (ushort)port);
    }

    private static NfRule LoadPort(NfRule rule) => rule
        .Conntrack(NfCtKey.Protocol, R0).Conntrack(NfCtKey.DestinationPort, R1, NfCtDirection.Original);

    private static NfRule LoadBackend(NfRule rule, NfRegister to) => rule.Conntrack(NfCtKey.SourceIpv4, to, NfCtDirection.Reply);

    private static NfRule Hide(NfRule rule, int offset) =>
        rule.Immediate(R0, Placeholder.GetAddressBytes()).SetPayload(R0, NfPayloadBase.Network, offset, 4, NfChecksum.Ipv4Address);

    private static NfRule Restore(NfRule rule, int offset) =>
        LoadBackend(rule, R0).SetPayload(R0, NfPayloadBase.Network, offset, 4, NfChecksum.Ipv4Address);

    /// <summary>
    /// The backend knows its own MTU only, and the ICMP errors that would tell either side of a smaller one may not arrive.
    /// </summary>
    private static NfRule ClampSyn(NfRule rule) => rule.Tcp.TcpFlags(NfTcpFlags.Syn, NfTcpFlags.Syn).ClampSegmentSize();

    /// <summary>
    /// Both the port and the backend are asked for: the host's owner may have DNAT rules to real hosts with the same addresses.
    /// </summary>
    private static NfRule IsTranslated(NfRule rule) =>
        LoadBackend(LoadPort(rule.ConntrackStatus(ConntrackStatus.DestinationNat)).InSet(Ports, R0), R0).InSet(Backends, R0);

    private static NfRule IsIdentical(NfRule rule) =>
        LoadBackend(LoadPort(rule.Not.ConntrackStatus(ConntrackStatus.DestinationNat)), R2).InSet(Identical, R0);

    private static NfRule Request(NfTablesBatch batch, string chain) =>
        batch.AddRule(Table, chain).ConntrackDirection(NfCtDirection.Original);

    /// <summary>The chains that a request passes before and after its routing.</summary>
    private void DefineRequests(NfTablesBatch batch)
    {
        batch.AddChain(Table, "hide").AddChain(Table, "restore");
        foreach ((IPAddress placeholder, int mtu, uint[] backends) in targets.NarrowGroups)
        {
            string set = $"mtu_{mtu}";
            NfElements elements = batch.AddSet(Table, new NfSet { Name = set, Key = NfType.Ipv4Address }).AddElements(Table, set);
            foreach (uint backend in backends)
            {
                elements.Key(backend.ToIPAddress().GetAddressBytes());
            }

            elements.End().AddRule(Table, "hide").DestinationIn(set).Immediate(R0, placeholder.GetAddressBytes())
                .SetPayload(R0, NfPayloadBase.Network, DestinationOffset, 4, NfChecksum.Ipv4Address).Accept();
        }

        Hide(batch.AddRule(Table, "hide"), DestinationOffset).Accept();

        Restore(Request(batch, "restore"), DestinationOffset).End();
        batch.AddRule(Table, "restore").DestinationIn(Placeholders).Drop();
        ClampSyn(batch.AddRule(Table, "restore")).End();
        batch.AddRule(Table, "restore").Accept();
    }

    private void DefineForwarded(NfTablesBatch batch)
    {
        batch.AddChain(Table, "reply")
            .AddBaseChain(Table, "prerouting", NfChainType.Filter, NfHook.Prerouting, NfPriority.DestinationNat + 1)
            .AddBaseChain(Table, "forward", NfChainType.Filter, NfHook.Forward, RestorePriority);
        batch.AddRule(Table, "prerouting").InInterface(options.IngressInterface).Goto("reply");
        IsTranslated(Request(batch, "prerouting")).Goto("hide");
        Hide(Reply().ConntrackStatus(ConntrackStatus.DestinationNat), SourceOffset).Accept();
        if (targets.Identical.Count > 0)
        {
            batch.AddRule(Table, "prerouting").HasTag(GateTags.Deferred).Accept();
            NfRule request = IsIdentical(Request(batch, "prerouting"));
            _ = forwardsIdentical ? request.Goto("hide") : request.Drop();
            Hide(IsIdentical(Reply()), SourceOffset).Accept();

            // For the host's own clients. With other flows, undoing DNAT overwrites the source.
            batch.AddBaseChain(Table, "input", NfChainType.Filter, NfHook.Input, RestorePriority);
            Restore(batch.AddRule(Table, "input").Source(Placeholder).InInterface(options.IngressInterface), SourceOffset).End();
        }

        // Nobody on the ingress overlay is a client.
        batch.AddRule(Table, "reply").Drop();

        batch.AddRule(Table, "forward").DestinationIn(Placeholders).Goto("restore");
        ClampSyn(Returning()).End();
        Restore(Returning(), SourceOffset).Accept();
        batch.AddRule(Table, "forward").OutInterface(options.IngressInterface).Drop();

        NfRule Reply() => batch.AddRule(Table, "reply").ConntrackDirection(NfCtDirection.Reply);

        NfRule Returning() => batch.AddRule(Table, "forward").Source(Placeholder).InInterface(options.IngressInterface);
    }

    private void DefineLocal(NfTablesBatch batch)
    {
        batch.AddChain(Table, "set_mark")
            .AddChain(Table, "unmark")
            .AddBaseChain(Table, "output_mark", NfChainType.Filter, NfHook.Output, NfPriority.DestinationNat - 1)
            .AddBaseChain(Table, "output_first", NfChainType.Nat, NfHook.Output, NfPriority.DestinationNat - 1)
            .AddBaseChain(Table, "output_route", NfChainType.Route, NfHook.Output, NfPriority.DestinationNat + 1)
            .AddBaseChain(Table, "output_restore", NfChainType.Filter, NfHook.Output, NfPriority.DestinationNat + 2);
        IsTranslated(Request(batch, "output_mark")).Goto("set_mark");
        LoadPort(batch.AddRule(Table, "output_first")).InSet(Ports, R0).DestinationIsLocal().Goto("set_mark");

        // No route but the ingress interface's takes a loopback source. The source is translated later anyway.
        Hide(batch.AddRule(Table, "set_mark").SourceIn(_loopback), SourceOffset).End();
        batch.AddRule(Table, "set_mark").SetMark(Mark, MarkMask).Accept();

        batch.AddRule(Table, "output_route").Mark(Mark, MarkMask).Goto("unmark");
        batch.AddRule(Table, "unmark").SetMark(0, MarkMask).End();
        IsTranslated(Request(batch, "unmark")).Goto("hide");
        if (targets.Identical.Count > 0)
        {
            IsIdentical(Request(batch, "output_mark")).Goto("set_mark");
            IsIdentical(Request(batch, "unmark")).Goto("hide");
        }

        // A first packet that was given no backend goes on as it was, to be refused.
        batch.AddRule(Table, "unmark").Source(Placeholder).Conntrack(NfCtKey.SourceIpv4, R0, NfCtDirection.Original)
            .SetPayload(R0, NfPayloadBase.Network, SourceOffset, 4, NfChecksum.Ipv4Address).End();

        batch.AddRule(Table, "output_restore").DestinationIn(Placeholders).Goto("restore");
    }
}
