namespace SwarmNet.Bpf;

/// <summary>The kernel's functions, with their arguments R1 to R5: <c>enum bpf_func_id</c>, described in bpf-helpers(7). The number of any other may be cast.</summary>
public enum BpfHelper
{
    /// <summary>(map, key*) → value*, or 0.</summary>
    MapLookupElem = 1,

    /// <summary>(map, key*, value*, flags) → 0 or −errno.</summary>
    MapUpdateElem = 2,

    /// <summary>(map, key*) → 0 or −errno.</summary>
    MapDeleteElem = 3,

    /// <summary>() → CLOCK_MONOTONIC, nanoseconds.</summary>
    KtimeGetNs = 5,

    /// <summary>() → 32 random bits, not for secrets.</summary>
    GetPrandomU32 = 7,

    /// <summary>() → the processor.</summary>
    GetSmpProcessorId = 8,

    /// <summary>(skb, offset, from*, length, flags) → 0 or −errno.</summary>
    SkbStoreBytes = 9,

    /// <summary>(skb, offset, from, to, size) → 0 or −errno.</summary>
    L3CsumReplace = 10,

    /// <summary>(skb, offset, from, to, flags) → 0 or −errno.</summary>
    L4CsumReplace = 11,

    /// <summary>(context, program array, index): continues in that program, and returns only if there is none.</summary>
    TailCall = 12,

    /// <summary>() → process id &lt;&lt; 32 | thread id, as the first pid namespace counts.</summary>
    GetCurrentPidTgid = 14,

    /// <summary>() → group id &lt;&lt; 32 | user id.</summary>
    GetCurrentUidGid = 15,

    /// <summary>(interface index, flags) → what the program should return.</summary>
    Redirect = 23,

    /// <summary>(skb, offset, to*, length) → 0 or −errno.</summary>
    SkbLoadBytes = 26,

    /// <summary>(skb, big-endian EtherType, flags) → 0 or −errno: changes between IPv4 and IPv6, and resizes the header.</summary>
    SkbChangeProto = 31,

    /// <summary>(skb, PACKET_*) → 0 or −errno.</summary>
    SkbChangeType = 32,

    /// <summary>(skb) → the hash of the packet's flow.</summary>
    GetHashRecalc = 34,

    /// <summary>(skb, addend) → the new sum of a packet with CHECKSUM_COMPLETE, or −errno.</summary>
    CsumUpdate = 40,

    /// <summary>(skb, length, flags) → 0 or −errno: puts a link-layer header of zeros before the packet.</summary>
    SkbChangeHead = 43,

    /// <summary>(context) → the socket's number, never used again.</summary>
    GetSocketCookie = 46,

    /// <summary>(skb, hash) → 0: replaces the hash of the packet's flow.</summary>
    SetHash = 48,

    /// <summary>(skb, bytes to add or remove, BPF_ADJ_ROOM_*, flags) → 0 or −errno.</summary>
    SkbAdjustRoom = 50,

    /// <summary>(skb, index, state*, length, flags) → 0, or −errno when IPsec has not decrypted the packet.</summary>
    SkbGetXfrmState = 66,

    /// <summary>(map, socket, first value* or 0, 1 = create) → value*, or 0.</summary>
    SkStorageGet = 107,

    /// <summary>(map, socket) → 0 or −errno.</summary>
    SkStorageDelete = 108,

    /// <summary>(context) → the network namespace's number, as SO_NETNS_COOKIE.</summary>
    GetNetnsCookie = 122,

    /// <summary>(ring buffer, data*, length, flags) → 0 or −errno.</summary>
    RingbufOutput = 130,

    /// <summary>(skb, BPF_CSUM_LEVEL_*) → 0, the number of verified checksums less one, or −errno.</summary>
    CsumLevel = 135,

    /// <summary>(index of a veth, flags) → what the program should return for the other end to receive the packet.</summary>
    RedirectPeer = 155,

    /// <summary>() → CLOCK_MONOTONIC_COARSE, nanoseconds.</summary>
    KtimeGetCoarseNs = 160,

    /// <summary>(−errno): what a refused system call fails with in place of EPERM.</summary>
    SetRetval = 187,

    /// <summary>(xdp, offset, to*, length) → 0 or −errno.</summary>
    XdpLoadBytes = 189,

    /// <summary>(xdp, offset, from*, length) → 0 or −errno.</summary>
    XdpStoreBytes = 190,
}
