using System.Buffers;
using Microsoft.AspNetCore.Connections;

namespace SwarmNet.Manager;

/// <summary>
/// Kestrel's buffers. It fills one per system call, and its own have 4 KiB, which took most of the time of an upload. Idle connections
/// hold none.
/// </summary>
internal sealed class LargeBlockPool : MemoryPool<byte>, IMemoryPoolFactory<byte>
{
    private const int BlockBytes = 64 << 10;

    public override int MaxBufferSize => BlockBytes;

    public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => this;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1) => Shared.Rent(Math.Max(minBufferSize, BlockBytes));

    protected override void Dispose(bool disposing)
    {
    }
}
