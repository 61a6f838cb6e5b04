using System.Net.Sockets;
using SwarmNet.Netlink.NfTables;

namespace SwarmNet.Overlay.Balancing;

/// <summary>A set that tells a table's rules to give new TCP flows a short TIME-WAIT. Its one element expires by itself.</summary>
internal static class BusyFlag
{
    public const string Name = "tcp_busy";

    public static readonly TimeSpan Length = TimeSpan.FromSeconds(30);

    public static NfSet Set { get; } =
        new() { Name = Name, Key = NfType.InetProtocol, Flags = NfSetFlags.Timeout | NfSetFlags.Eval, Timeout = Length, Size = 256 };

    public static NfRule IsBusy(this NfRule rule) => rule.Meta(NfMetaKey.L4Protocol, NfRegister.R0).InSet(Name, NfRegister.R0);

    /// <summary>The transaction that raises the flag for its whole <see cref="Length"/>.</summary>
    public static NfTablesBatch Raise(NfTable table)
    {
        NfElements elements = new NfTablesBatch().FlushSet(table, Name).AddElements(table, Name);
        elements.Key([(byte)ProtocolType.Tcp]);
        return elements.End();
    }
}
