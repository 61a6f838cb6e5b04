namespace SwarmNet.Bpf;

/// <summary>
/// An array with one copy for each processor, which only programs read and write. They need no lock for it, so it suits caches. Its keys
/// are <c>int</c> from 0.
/// </summary>
public sealed class BpfProcessorArray : BpfObject
{
    private BpfProcessorArray(int descriptor)
        : base(descriptor)
    {
    }

    /// <summary>Creates an array whose values are all zero.</summary>
    /// <param name="count">How many values each processor has.</param>
    /// <param name="valueBytes">The size of each.</param>
    /// <param name="name">For tools: at most 15 letters, digits, underscores and dots.</param>
    /// <exception cref="BpfException">The kernel refuses.</exception>
    public static BpfProcessorArray Create(int count, int valueBytes, string name = "") =>
        new(BpfMap.Create((BpfMapType)BpfCounters.BPF_MAP_TYPE_PERCPU_ARRAY, sizeof(int), valueBytes, count, name));
}
