using System.Buffers.Binary;
using SwarmNet.Netlink.NfTables;

namespace SwarmNet.Overlay.Mesh;

/// <summary>The rules for entry hosts of another engine, which send to the published port rather than to the server's. They have the namespace's flows tracked.</summary>
internal static class RedirectRules
{
    /// <summary>The chain, by which a later process knows that they are there.</summary>
    public const string Chain = "nat_prerouting";

    private const string Redirected = "redirected";

    /// <summary>The ports that change their number, but for those that are at the same time another's target.</summary>
    public static IReadOnlyList<ServedPort> Of(IReadOnlyList<ServedPort> ports)
    {
        var targets = ports.Select(static port => (port.Protocol, port.Target)).ToHashSet();
        return [.. ports.Where(port => !targets.Contains((port.Protocol, port.Published))).Distinct()];
    }

    public static void Define(NfTablesBatch batch, NfTable table, ReturnPathOptions options)
    {
        batch.AddSet(table, new NfSet { Name = Redirected, Key = NfType.Concat(NfType.InetProtocol, NfType.InetService), Data = NfType.InetService })
            .AddBaseChain(table, Chain, NfChainType.Nat, NfHook.Prerouting, NfPriority.DestinationNat)
            .AddRule(table, Chain).FromIngress(options).Meta(NfMetaKey.L4Protocol, NfRegister.R0).DestinationPort(NfRegister.R1)
            .Lookup(Redirected, NfRegister.R0, NfRegister.R2).Redirect(NfRegister.R2).End();

        Span<byte> key = stackalloc byte[8];
        Span<byte> data = stackalloc byte[2];
        NfElements elements = batch.AddElements(table, Redirected);
        foreach (ServedPort port in Of(options.Ports))
        {
            key.Clear();
            key[0] = MeshWishes.Number(port.Protocol);
            BinaryPrimitives.WriteUInt16BigEndian(key[4..], port.Published);
            BinaryPrimitives.WriteUInt16BigEndian(data, port.Target);
            elements.Pair(key, data);
        }

        elements.End();
    }
}
