using System.Globalization;
using SwarmNet.Linux;
using static SwarmNet.Bpf.BpfFields;

namespace SwarmNet.Bpf;

/// <summary>
/// An array of 64-bit counters with one copy for each processor, so that programs count without contention. A program looks a counter up
/// by its <c>int</c> index and increments its processor's copy.
/// </summary>
public sealed unsafe class BpfCounters : BpfObject
{
    internal const int BPF_MAP_TYPE_PERCPU_ARRAY = 6;

    // The largest NR_CPUS of any architecture. It is used where sysfs is not mounted.
    private const int MaxProcessors = 8192;
    private const string PossibleProcessors = "/sys/devices/system/cpu/possible";

    // The file has ranges such as "0-3,8-11". The kernel returns one value for each processor in them.
    private static readonly int _copies = File.Exists(PossibleProcessors)
        ? int.Parse(File.ReadAllText(PossibleProcessors).Split(',', '-')[^1], CultureInfo.InvariantCulture) + 1
        : MaxProcessors;

    private BpfCounters(int descriptor)
        : base(descriptor)
    {
    }

    /// <summary>The sum of a counter over all processors.</summary>
    /// <exception cref="BpfException">There is no counter with this index (ENOENT).</exception>
    public ulong this[int index]
    {
        get
        {
            ulong[] copies = new ulong[_copies];
            using BorrowedFd fd = new(Descriptor);
            fixed (ulong* first = copies)
            {
                var call = default(BpfCall);
                call.Set(map_fd, fd);
                call.Set(key, &index);
                call.Set(value, first);
                call.Run(BpfCommand.MapLookupElem, $"read counter {index}");
            }

            return copies.Aggregate(0UL, static (sum, copy) => sum + copy);
        }
    }

    /// <summary>Creates counters that start at zero.</summary>
    /// <param name="count">How many.</param>
    /// <param name="name">For tools: at most 15 letters, digits, underscores and dots.</param>
    /// <exception cref="BpfException">The kernel refuses.</exception>
    public static BpfCounters Create(int count, string name = "") =>
        new(BpfMap.Create((BpfMapType)BPF_MAP_TYPE_PERCPU_ARRAY, sizeof(int), sizeof(ulong), count, name));
}
