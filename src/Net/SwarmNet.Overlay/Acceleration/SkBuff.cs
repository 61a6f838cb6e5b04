namespace SwarmNet.Overlay.Acceleration;

/// <summary>Offsets in <c>struct __sk_buff</c> (linux/bpf.h), the context of a tc program. All of these members have 32 bits.</summary>
internal static class SkBuff
{
    public const int len = 0;
    public const int pkt_type = 4;
    public const int mark = 8;
    public const int protocol = 16;
    public const int vlan_present = 20;
    public const int priority = 32;
    public const int ingress_ifindex = 36;
    public const int ifindex = 40;
    public const int tc_index = 44;
    public const int gso_size = 176;
}
