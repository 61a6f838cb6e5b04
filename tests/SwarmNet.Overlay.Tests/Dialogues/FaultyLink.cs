using SwarmNet.Linux;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Kernel;

namespace SwarmNet.Overlay.Dialogues;

/// <summary>
/// Disturbs single ports on a client's eth0. An outgoing frame is lost by a wrong Ethernet address, because TCP would hear of a drop.
/// </summary>
internal sealed class FaultyLink : IDisposable
{
    private static readonly NfTable s_table = new(NfFamily.NetDev, "faults");
    private static readonly Faults[] s_faults = Enum.GetValues<Faults>()[1..];

    private readonly NfTablesSocket _rules;

    public FaultyLink(TestNet net, string client)
    {
        const string Lose = "ether daddr set 02:00:00:00:00:99";
        string sets = string.Concat(s_faults.Select(fault => $"set {fault} {{ type inet_service; flags timeout; }}; "));
        net.Script(client, $$"""
            nft 'table netdev faults { {{sets}}
                chain in { type filter hook ingress device eth0 priority 0; meta l4proto != { tcp, udp } accept
                    th dport @Deaf drop; th dport @Lossy numgen random mod 12 == 0 drop; }
                chain out { type filter hook egress device eth0 priority 0; meta l4proto != { tcp, udp } accept
                    th sport @Mute {{Lose}}; th sport @Lossy numgen random mod 12 == 0 {{Lose}}
                    th sport @Repeating meta mark != 77 meta mark set 77 dup to eth0; }
            }'
            """);
        Client = net[client];
        _rules = NfTablesSocket.Open(Client);
    }

    public NetworkNamespace Client { get; }

    public void Disturb(int port, Faults faults, TimeSpan time)
    {
        byte[] key = [(byte)(port >> 8), (byte)port];
        foreach (Faults fault in s_faults.Where(fault => faults.HasFlag(fault)))
        {
            NfElements ports = new NfTablesBatch().AddElements(s_table, $"{fault}");
            ports.Element(new NfElementSpec { Key = key, TimeoutMs = (ulong)time.TotalMilliseconds });
            lock (_rules)
            {
                _rules.Execute(ports.End());
            }
        }
    }

    public void Dispose() => _rules.Dispose();
}
