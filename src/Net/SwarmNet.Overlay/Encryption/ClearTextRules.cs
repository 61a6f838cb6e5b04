using System.Net.Sockets;
using SwarmNet.Netlink.NfTables;

namespace SwarmNet.Overlay.Encryption;

/// <summary>
/// What the table of a host says. Tunnel packets of the VNIs in the set get the mark that the IPsec policies look for, and are dropped where
/// they would leave without our transformation, or have arrived without it. Pure.
/// </summary>
internal static class ClearTextRules
{
    public static readonly NfTable Table = new(NfFamily.Inet, TunnelEncryption.TableName);

    /// <summary>VNIs that must not travel in clear text: 3 bytes, big endian.</summary>
    public const string Vnis = "vnis";

    /// <summary>Counts what was dropped on its way out.</summary>
    public const string DroppedOut = "clear_out";

    /// <summary>Counts what was dropped on its way in.</summary>
    public const string DroppedIn = "clear_in";

    /// <summary>Counts the self-test's packets that have passed all of the input hook.</summary>
    public const string TestArrived = "test_arrived";

    /// <summary>Behind the translation of sources (100), which looks for the policy again, and whatever others have.</summary>
    private const int Last = 1000;

    private const int VniOffset = 8 + 4; // UDP header, then the fifth byte of VXLAN's (RFC 7348 §5)
    public const int VniLength = 3;
    private const ushort LoopbackType = 772; // ARPHRD_LOOPBACK

    /// <summary>Adds all that the table has but its VNIs.</summary>
    /// <param name="batch">Makes the table.</param>
    /// <param name="port">UDP port of the tunnels.</param>
    /// <param name="family">Of the tunnels' addresses.</param>
    public static void Define(NfTablesBatch batch, ushort port, AddressFamily family)
    {
        batch.AddObject(Table, new NfObject.Counter(DroppedOut))
            .AddObject(Table, new NfObject.Counter(DroppedIn))
            .AddObject(Table, new NfObject.Counter(TestArrived))
            .AddSet(Table, new NfSet { Name = Vnis, Key = NfType.Integer(VniLength) })
            .AddBaseChain(Table, "output", NfChainType.Route, NfHook.Output, NfPriority.Mangle)
            .AddBaseChain(Table, "postrouting", NfChainType.Filter, NfHook.Postrouting, Last)
            .AddBaseChain(Table, "input", NfChainType.Filter, NfHook.Input, NfPriority.Raw)
            .AddBaseChain(Table, "arrived", NfChainType.Filter, NfHook.Input, Last);

        // The self-test sends clear text past the rules for what leaves, to meet those for what arrives: over loopback only.
        Rule("output").Is(NfField.OutInterfaceType, LoopbackType).Mark(ClearTextTest.Mark).Accept();
        Rule("postrouting").Is(NfField.OutInterfaceType, LoopbackType).Mark(ClearTextTest.Mark).Accept();
        Tunnel(Rule("arrived").Mark(ClearTextTest.Mark)).Counter(TestArrived).End();

        // Our own transformation, not any: that a packet came through another IPsec tunnel of the host proves nothing.
        Tunnel(Rule("output")).SetMark(Transforms.Id).End();
        Tunnel(Rule("postrouting")).IpsecRequestId(Transforms.Id, outgoing: true).Accept();
        Tunnel(Rule("postrouting")).Counter(DroppedOut).Drop();
        if (family == AddressFamily.InterNetworkV6)
        {
            // IPv6 fragments pass the input hook one by one, and a first one need not hold the VNI, unless flows are tracked: to load one's
            // state is what asks for that. IPv4 puts them together before the hook.
            Rule("input").Conntrack(NfCtKey.State, NfRegister.R0).End();
        }

        Tunnel(Rule("input")).IpsecRequestId(Transforms.Id, outgoing: false).Accept();
        Tunnel(Rule("input")).Counter(DroppedIn).Drop();

        NfRule Rule(string chain) => batch.AddRule(Table, chain);

        NfRule Tunnel(NfRule rule) => rule.Udp.DestinationPort(port).In(Vnis, NfField.Payload(NfPayloadBase.Transport, VniOffset, VniLength));
    }

    /// <summary>A key of the set.</summary>
    public static byte[] Key(uint vni) => [(byte)(vni >> 16), (byte)(vni >> 8), (byte)vni];

    /// <summary>The VNI of a key of the set.</summary>
    public static uint Vni(ReadOnlySpan<byte> key) => ((uint)key[0] << 16) | ((uint)key[1] << 8) | key[2];
}
