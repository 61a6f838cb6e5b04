using SwarmNet.Linux;
using static SwarmNet.Bpf.BpfFields;

namespace SwarmNet.Bpf;

/// <summary>A table that programs and processes share; <see cref="BpfMap"/> makes one. What takes one key allocates nothing. Failures are <see cref="BpfException"/>s.</summary>
public sealed unsafe class BpfMap<TKey, TValue> : BpfObject
    where TKey : unmanaged
    where TValue : unmanaged
{
    private const int BPF_NOEXIST = 1;
    private const Errno ENOTSUPP = (Errno)524; // the kernel's own, which bpf(2) lets out

    private readonly string _name;

    internal BpfMap(int descriptor, string name)
        : base(descriptor)
    {
        _name = name;
        if (Type == BpfMapType.ProgArray)
        {
            // The kernel empties it when its last descriptor closes, even while programs use it.
            Descriptor.KeepUntilDisposed();
        }
    }

    /// <summary>Its kind.</summary>
    public BpfMapType Type => (BpfMapType)ReadInfo<int>(0);

    /// <summary>Most entries.</summary>
    public int Capacity => ReadInfo<int>(16);

    /// <summary>The value of a key. Reading one that is not there is a <see cref="KeyNotFoundException"/>; writing a new one to a full map fails with E2BIG.</summary>
    public TValue this[TKey key]
    {
        get => TryGetValue(key, out TValue found) ? found : throw new KeyNotFoundException($"The map {_name} has no entry {key}.");
        set => Run(BpfCommand.MapUpdateElem, &key, &value, 0, tolerated: 0);
    }

    /// <summary>False when the key is not there.</summary>
    public bool TryGetValue(TKey key, out TValue value)
    {
        TValue found = default;
        bool isThere = Run(BpfCommand.MapLookupElem, &key, &found, 0, Errno.ENOENT);
        value = found;
        return isThere;
    }

    /// <summary>False, and nothing changes, when the key is there.</summary>
    public bool TryAdd(TKey key, TValue value) => Run(BpfCommand.MapUpdateElem, &key, &value, BPF_NOEXIST, Errno.EEXIST);

    /// <summary>False when the key was not there.</summary>
    public bool Remove(TKey key) => Run(BpfCommand.MapDeleteElem, &key, null, 0, Errno.ENOENT);

    /// <summary>Writes entries in their order, by one system call (Linux 5.6). After a failure those before it are written.</summary>
    public void SetMany(ReadOnlySpan<TKey> keys, ReadOnlySpan<TValue> values)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(values.Length, keys.Length, nameof(values));
        using BorrowedFd fd = new(Descriptor);
        fixed (TKey* firstKey = Padding<TKey>.Cleared(keys))
        fixed (TValue* firstValue = values)
        {
            BpfCall call = Batch(fd, firstKey, firstValue, keys.Length);
            if (!keys.IsEmpty && call.Run(BpfCommand.MapUpdateBatch) < 0)
            {
                throw Failure(BpfCommand.MapUpdateElem, LinuxException.LastErrno);
            }
        }
    }

    /// <summary>All entries, some thousands for each system call (Linux 5.6). Not a snapshot: what changes meanwhile may be missing.</summary>
    public List<KeyValuePair<TKey, TValue>> ToList()
    {
        const int Chunk = 1024;
        List<KeyValuePair<TKey, TValue>> entries = [];
        using BorrowedFd fd = new(Descriptor);

        // Where to go on: a bucket's number or a key.
        byte* position = stackalloc byte[Math.Max(sizeof(TKey), sizeof(ulong))];
        fixed (TKey* keys = new TKey[Chunk])
        fixed (TValue* values = new TValue[Chunk])
        {
            for (bool isFirst = true; ; isFirst = false)
            {
                BpfCall call = Batch(fd, keys, values, Chunk);
                call.Set(batch__in_batch, isFirst ? null : position);
                call.Set(batch__out_batch, position);
                Errno errno = call.Run(BpfCommand.MapLookupBatch) < 0 ? LinuxException.LastErrno : 0;
                if (errno is not (0 or Errno.ENOENT))
                {
                    throw new BpfException($"list map {_name}", errno, errno == ENOTSUPP ? $"a map of type {Type} cannot be listed" : null);
                }

                for (int i = 0; i < call.Get(batch__count); i++)
                {
                    entries.Add(new(keys[i], values[i]));
                }

                if (errno == Errno.ENOENT)
                {
                    return entries;
                }
            }
        }
    }

    internal static BpfMap<TKey, TValue>? Find(string path) => OpenPin(path, "map") is { } descriptor ? Checked(descriptor, path) : null;

    /// <summary>Takes over the descriptor of a map that somebody else has made.</summary>
    internal static BpfMap<TKey, TValue> Checked(int descriptor, string path)
    {
        var map = new BpfMap<TKey, TValue>(descriptor, Path.GetFileName(path));
        (int keys, int values) = (map.ReadInfo<int>(8), map.ReadInfo<int>(12));

        // The kernel would write past the end of a smaller value; one for each processor is many times as large.
        if (keys == sizeof(TKey) && values == sizeof(TValue) && Enum.IsDefined(map.Type))
        {
            return map;
        }

        using (map)
        {
            throw new BpfException(
                $"open {path}", Errno.EINVAL, $"it is a map of type {map.Type} with keys of {keys} bytes and values of {values}; asked for are {sizeof(TKey)} and {sizeof(TValue)}, of a type that {nameof(BpfMapType)} names");
        }
    }

    private static BpfCall Batch(int fd, TKey* keys, TValue* values, int count)
    {
        var call = default(BpfCall);
        call.Set(batch__map_fd, fd);
        call.Set(batch__keys, keys);
        call.Set(batch__values, values);
        call.Set(batch__count, count);
        return call;
    }

    private bool Run(BpfCommand command, TKey* keyAddress, TValue* valueAddress, int mode, Errno tolerated)
    {
        // A listed key may come from a program that has left bytes in its padding, so a search first takes the key as it is.
        if (command != BpfCommand.MapUpdateElem)
        {
            return RunExactly(command, keyAddress, valueAddress, mode, tolerated)
                || (Padding<TKey>.Clear(ref *keyAddress) && RunExactly(command, keyAddress, valueAddress, mode, tolerated));
        }

        Padding<TKey>.Clear(ref *keyAddress);
        return RunExactly(command, keyAddress, valueAddress, mode, tolerated);
    }

    private bool RunExactly(BpfCommand command, TKey* keyAddress, TValue* valueAddress, int mode, Errno tolerated)
    {
        using BorrowedFd fd = new(Descriptor);
        var call = default(BpfCall);
        call.Set(map_fd, fd);
        call.Set(key, keyAddress);
        call.Set(value, valueAddress);
        call.Set(flags, mode);
        return call.Run(command) >= 0 || (LinuxException.LastErrno is var errno && errno != tolerated ? throw Failure(command, errno) : false);
    }

    private BpfException Failure(BpfCommand command, Errno errno) => new(
        $"{(command == BpfCommand.MapLookupElem ? "read" : "change")} map {_name}", errno, errno == Errno.E2BIG ? $"it has room for {Capacity} entries and no more" : null);
}
