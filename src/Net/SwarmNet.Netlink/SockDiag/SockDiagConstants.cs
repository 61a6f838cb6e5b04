namespace SwarmNet.Netlink.SockDiag;

/// <summary><c>linux/sock_diag.h</c> and <c>linux/inet_diag.h</c>.</summary>
internal static class SockDiagConstants
{
    public const ushort SOCK_DIAG_BY_FAMILY = 20;
    public const ushort SOCK_DESTROY = 21;
    public const ushort INET_DIAG_REQ_SK_BPF_STORAGES = 2;
    public const ushort INET_DIAG_SK_BPF_STORAGES = 20;
    public const ushort SK_DIAG_BPF_STORAGE_REQ_MAP_FD = 1;
    public const ushort SK_DIAG_BPF_STORAGE = 1;
    public const ushort SK_DIAG_BPF_STORAGE_MAP_VALUE = 3;

    public const int sizeof_inet_diag_req_v2 = 56;
    public const int sizeof_inet_diag_msg = 72;
}
