namespace SwarmNet.Bpf;

/// <summary><c>enum bpf_map_type</c> of <c>linux/bpf.h</c>, as far as this package can use them.</summary>
public enum BpfMapType
{
    /// <summary>A hash table. Each possible entry costs 16 bytes at once.</summary>
    Hash = 1,

    /// <summary>Keys are <c>int</c> from 0; all values exist from the start, as zeros.</summary>
    Array = 2,

    /// <summary>Programs for <see cref="BpfHelper.TailCall"/>, written as <c>int</c> descriptors. It empties when its last descriptor closes.</summary>
    ProgArray = 3,

    /// <summary>A hash table that makes room by dropping what was not used for longest.</summary>
    LruHash = 9,

    /// <summary>Longest prefix: a key is a 32-bit prefix length and then the bytes, most significant first.</summary>
    LpmTrie = 11,

    /// <summary>One value for each socket, which goes with it. Keys are the <c>int</c> descriptors of sockets (Linux 5.2).</summary>
    SkStorage = 24,

    /// <summary>Records from programs to a process: <see cref="BpfRingBuffer"/> (Linux 5.8).</summary>
    Ringbuf = 27,
}
