using System.Numerics;
using SwarmNet.Linux;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Bpf;

/// <summary>
/// Records that programs write by <see cref="BpfHelper.RingbufOutput"/> and one thread reads, in their order; when it is full the program's call fails.
/// The layout is that of the kernel's <c>Documentation/bpf/ringbuf.rst</c>. Dispose it after the reader has returned.
/// </summary>
public sealed unsafe class BpfRingBuffer : BpfObject
{
    internal const uint BPF_RINGBUF_BUSY_BIT = 1u << 31, BPF_RINGBUF_DISCARD_BIT = 1u << 30, BPF_RINGBUF_HDR_SZ = 8;

    private readonly int _size;
    private readonly int _page = Environment.SystemPageSize;

    // A page with our position; one with the kernel's and behind it the data, twice in a row, so that no record is cut.
    private ulong* _consumer;
    private ulong* _producer;

    private BpfRingBuffer(int descriptor, int size)
        : base(descriptor) => _size = size;

    /// <summary>Makes one.</summary>
    /// <param name="bytes">At least so many, up to 512 MiB; a record takes 8 more than its length, rounded up to 8.</param>
    /// <param name="name">For tools: at most 15 letters, digits, underscores and dots.</param>
    /// <exception cref="BpfException">The kernel refuses.</exception>
    public static BpfRingBuffer Create(int bytes, string name = "")
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)bytes, 1u << 29, nameof(bytes));
        int size = (int)BitOperations.RoundUpToPowerOf2((uint)Math.Max(bytes, Environment.SystemPageSize));
        var ring = new BpfRingBuffer(BpfMap.Create(BpfMapType.Ringbuf, 0, 0, size, name), size);
        ring._consumer = ring.Map(ring._page, PROT_READ | PROT_WRITE, 0);
        ring._producer = ring.Map(ring._page + (2 * size), PROT_READ, ring._page);
        return ring;
    }

    /// <summary>Hands over the records that are there, each valid during its call; does not wait.</summary>
    /// <returns>Their number.</returns>
    public int Read(Action<ReadOnlySpan<byte>> take)
    {
        ObjectDisposedException.ThrowIf(_consumer is null, this);
        int count = 0;
        for (ulong end = Volatile.Read(ref *_producer); *_consumer < end;)
        {
            byte* record = (byte*)_producer + _page + (*_consumer & (uint)(_size - 1));
            uint header = Volatile.Read(ref *(uint*)record);
            if ((header & BPF_RINGBUF_BUSY_BIT) != 0)
            {
                break;
            }

            uint length = header & ~BPF_RINGBUF_DISCARD_BIT;
            if (length == header)
            {
                take(new ReadOnlySpan<byte>(record + BPF_RINGBUF_HDR_SZ, (int)length));
                count++;
            }

            Volatile.Write(ref *_consumer, *_consumer + ((BPF_RINGBUF_HDR_SZ + length + 7) & ~7u));
        }

        return count;
    }

    /// <summary>Blocks the thread until there is a record; false when it was cancelled.</summary>
    public bool Wait(CancellationToken cancellationToken)
    {
        using FileDescriptor cancelled = new FileDescriptor(eventfd(0, EFD_CLOEXEC)).OrThrow("eventfd");
        using CancellationTokenRegistration registration = cancellationToken.Register(() =>
        {
            ulong one = 1;
            _ = write(cancelled.Number, &one, sizeof(ulong));
        });
        using BorrowedFd ring = new(Descriptor);
        pollfd* both = stackalloc pollfd[] { new() { fd = ring, events = POLLIN }, new() { fd = cancelled.Number, events = POLLIN } };
        while (LibCExtras.poll_with_errno(both, 2, -1) < 0)
        {
            if (LinuxException.LastErrno != Errno.EINTR)
            {
                LinuxException.ThrowLast("poll a ring buffer");
            }
        }

        return !cancellationToken.IsCancellationRequested;
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        if (_consumer is not null)
        {
            _ = munmap(_consumer, _page);
        }

        if (_producer is not null)
        {
            _ = munmap(_producer, _page + (2 * _size));
        }

        _consumer = _producer = null;
        base.Dispose();
    }

    private ulong* Map(int length, int protection, int offset)
    {
        void* address = mmap(null, length, protection, MAP_SHARED, Descriptor.Number, offset);
        if ((nint)address == -1)
        {
            Errno errno = LinuxException.LastErrno;
            Dispose();
            throw new BpfException("map a ring buffer into memory", errno);
        }

        return (ulong*)address;
    }
}
