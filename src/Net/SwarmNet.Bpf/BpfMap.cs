using System.Runtime.InteropServices;
using SwarmNet.Linux;
using static SwarmNet.Bpf.BpfFields;

namespace SwarmNet.Bpf;

/// <summary>Makes and opens maps.</summary>
public static unsafe class BpfMap
{
    internal const int BPF_F_NO_PREALLOC = 1;

    /// <summary>
    /// Makes a map. Keys and values are the bytes of their types, with zeros in a key's padding.
    /// Entries of a <see cref="BpfMapType.Hash"/> take their memory when they are made.
    /// </summary>
    /// <param name="type">Any but a ring buffer.</param>
    /// <param name="capacity">Most entries; 0 for <see cref="BpfMapType.SkStorage"/>.</param>
    /// <param name="name">For tools: at most 15 letters, digits, underscores and dots.</param>
    /// <exception cref="BpfException">The kernel refuses.</exception>
    public static BpfMap<TKey, TValue> Create<TKey, TValue>(BpfMapType type, int capacity, string name = "")
        where TKey : unmanaged
        where TValue : unmanaged => Enum.IsDefined(type) && type != BpfMapType.Ringbuf
            ? new(Create(type, sizeof(TKey), sizeof(TValue), capacity, name), name)
            : throw new ArgumentOutOfRangeException(nameof(type), type, $"It must be a type with keys and values that {nameof(BpfMapType)} names.");

    /// <summary>Opens the map that is pinned at <paramref name="path"/>; null when nothing is.</summary>
    /// <exception cref="BpfException">It is no map, or one with keys or values of other sizes.</exception>
    public static BpfMap<TKey, TValue>? Find<TKey, TValue>(string path)
        where TKey : unmanaged
        where TValue : unmanaged => BpfMap<TKey, TValue>.Find(path);

    /// <summary>Opens the map with this <see cref="BpfObject.Id"/>, which may be another process's; null when there is none.</summary>
    /// <exception cref="BpfException">It has keys or values of other sizes, or the caller lacks CAP_SYS_ADMIN.</exception>
    public static BpfMap<TKey, TValue>? FindById<TKey, TValue>(int id)
        where TKey : unmanaged
        where TValue : unmanaged
    {
        var call = default(BpfCall);
        call.Set(map_id, id);
        return call.Run(BpfCommand.MapGetFdById) is >= 0 and var descriptor ? BpfMap<TKey, TValue>.Checked(descriptor, $"map {id}")
            : LinuxException.LastErrno is var errno and not Errno.ENOENT ? throw new BpfException($"open map {id}", errno)
            : null;
    }

    internal static int Create(BpfMapType type, int keySize, int valueSize, int capacity, string name)
    {
        var call = default(BpfCall);
        call.SetName(map_name, name);
        call.Set(map_type, (int)type);
        call.Set(key_size, keySize);
        call.Set(value_size, valueSize);
        call.Set(max_entries, capacity);
        call.Set(map_flags, type is BpfMapType.Hash or BpfMapType.LpmTrie or BpfMapType.SkStorage ? BPF_F_NO_PREALLOC : 0);
        using FileDescriptor? types = type == BpfMapType.SkStorage ? DescribeTypes(valueSize) : null;
        if (types is not null)
        {
            call.Set(btf_fd, types.Number);
            call.Set(btf_key_type_id, 1);
            call.Set(btf_value_type_id, 3);
        }

        return call.Run(BpfCommand.MapCreate, $"create map {name} ({type}, {capacity} entries, keys of {keySize} bytes, values of {valueSize})");
    }

    /// <summary>Socket storage insists on BTF (<c>linux/btf.h</c>): type 1 is <c>int</c>, 2 a byte, 3 an array of them.</summary>
    private static FileDescriptor DescribeTypes(int valueSize)
    {
        const uint Magic = 0x0001_eb9f, Integer = 1 << 24, Signed = 1 << 24, Array = 3 << 24, HeaderLength = 24, TypesLength = 56;
        ReadOnlySpan<byte> names = "\0int\0u8\0"u8;
        ReadOnlySpan<uint> words =
        [
            Magic, HeaderLength, 0, TypesLength, TypesLength, (uint)names.Length,
            1, Integer, 4, Signed | 32,
            5, Integer, 1, 8,
            0, Array, 0, 2, 1, (uint)valueSize,
        ];
        byte[] data = [.. MemoryMarshal.AsBytes(words), .. names];
        fixed (byte* address = data)
        {
            var call = default(BpfCall);
            call.Set(btf, address);
            call.Set(btf_size, data.Length);
            return new FileDescriptor(call.Run(BpfCommand.BtfLoad, "describe the types of a socket storage"));
        }
    }
}
