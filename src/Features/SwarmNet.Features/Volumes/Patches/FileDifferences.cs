using System.Buffers;
using System.Collections.Concurrent;
using Microsoft.Win32.SafeHandles;
using static Tmds.Linux.LibC;

namespace SwarmNet.Features.Volumes.Patches;

/// <summary>Finds the ranges in which two files differ.</summary>
internal static class FileDifferences
{
    private const int PageBytes = 4 << 10;
    private const int BufferBytes = 128 << 10;
    private const int PieceBytes = 32 << 20;
    private const int MaxThreads = 4;

    // linux/fs.h and linux/fiemap.h. The sizes count 64-bit words.
    private const int Fiemap = unchecked((int)0xC020660B);
    private const int HeadWords = 4;
    private const int ExtentWords = 7;
    private const int ExtentsPerCall = 1024;
    private const long SyncFirst = 0x1;
    private const long LastExtent = 0x1;
    private const long SharedExtent = 0x2000;

    /// <summary>What lies beyond the end of the shorter file differs.</summary>
    /// <param name="before">The earlier file.</param>
    /// <param name="after">The later one.</param>
    /// <param name="mayShare">Neither changes any more, and their file system has extent maps. Shared blocks are then not read.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public static List<ByteRange> Of(TreeFile before, TreeFile after, bool mayShare, CancellationToken cancellationToken)
    {
        var (one, other) = (before.Content!, after.Content!);
        var common = Math.Min(before.Entry.Size, after.Entry.Size);
        var suspects = (mayShare && common > BufferBytes ? Unshared(one, other, common) : null) ?? [new(0, common)];
        var pieces = suspects.SelectMany(range => range.Split(PieceBytes));
        ConcurrentQueue<ByteRange> found = new([new(common, Math.Max(before.Entry.Size, after.Entry.Size))]);
        var threads = suspects.Exists(range => range.End - range.Start > PieceBytes) ? Math.Min(Environment.ProcessorCount, MaxThreads) : 1;
        try
        {
            Parallel.ForEach(
                Partitioner.Create(pieces, EnumerablePartitionerOptions.NoBuffering),
                new ParallelOptions { MaxDegreeOfParallelism = threads, CancellationToken = cancellationToken },
                piece => Compare(before, after, piece, found));
        }
        catch (AggregateException failure) when (failure.InnerException is IOException cause)
        {
            throw new IOException(cause.Message, cause);
        }

        return ByteRange.Merge(found);
    }

    private static void Compare(TreeFile one, TreeFile other, ByteRange piece, ConcurrentQueue<ByteRange> found)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(2 * BufferBytes);
        var isEmpty = true;
        for (var at = piece.Start; at < piece.End;)
        {
            // Only what is a hole in both files is skipped. Looking for data costs time, so that is done only after zeros.
            if (isEmpty)
            {
                at = Math.Min(one.FindData(at) ?? piece.End, other.FindData(at) ?? piece.End);
            }

            var count = (int)Math.Clamp(piece.End - at, 0, BufferBytes);
            var first = TreeFile.Read(one.Content!, buffer.AsSpan(0, count), at);
            var second = TreeFile.Read(other.Content!, buffer.AsSpan(BufferBytes, count), at);
            for (var page = first.CommonPrefixLength(second); page < count; page += first[page..].CommonPrefixLength(second[page..]))
            {
                var start = page - (page % PageBytes);
                page = Math.Min(start + PageBytes, count);
                found.Enqueue(new(at + start, at + page));
            }

            isEmpty = !first.ContainsAnyExcept((byte)0);
            at += count;
        }

        ArrayPool<byte>.Shared.Return(buffer);
    }

    /// <summary>All but the ranges that both files keep in the same place on the disk; null if the file system does not tell.</summary>
    private static List<ByteRange>? Unshared(SafeFileHandle one, SafeFileHandle other, long size)
    {
        if (SharedExtents(one) is not { } first || SharedExtents(other) is not { } second)
        {
            return null;
        }

        List<ByteRange> unshared = [];
        var at = 0L;
        for (var (i, j) = (0, 0); i < first.Count && j < second.Count;)
        {
            var (start, end) = (Math.Max(first[i].Start, second[j].Start), Math.Min(first[i].End, second[j].End));
            if (start < end && first[i].Shift == second[j].Shift)
            {
                unshared.Add(new(at, Math.Min(start, size)));
                at = end;
            }

            (i, j) = first[i].End == end ? (i + 1, j) : (i, j + 1);
        }

        return ByteRange.Merge(unshared.Append(new(at, size)));
    }

    /// <summary>An extent with any other flag, such as a compressed one, does not say exactly where its data is.</summary>
    private static unsafe List<(long Start, long End, long Shift)>? SharedExtents(SafeFileHandle file)
    {
        List<(long, long, long)> extents = [];
        var map = new long[HeadWords + (ExtentsPerCall * ExtentWords)];
        for (var at = 0L; ;)
        {
            // struct fiemap: start, length, the flags with the number of results, and the room for them.
            (map[0], map[1], map[2], map[3]) = (at, long.MaxValue - at, SyncFirst, ExtentsPerCall);
            fixed (long* request = map)
            {
                if (ioctl((int)file.DangerousGetHandle(), Fiemap, request) != 0)
                {
                    return null;
                }
            }

            var count = (int)(map[2] >> 32);
            for (var index = 0; index < count; index++)
            {
                // struct fiemap_extent: the offset in the file, that on the disk, the length, two reserved words and the flags.
                var extent = map.AsSpan(HeadWords + (index * ExtentWords), ExtentWords);
                if (((uint)extent[5] & ~LastExtent) == SharedExtent)
                {
                    extents.Add((Math.Max(extent[0], at), extent[0] + extent[2], extent[1] - extent[0]));
                }

                at = extent[0] + extent[2];
            }

            if (count < ExtentsPerCall)
            {
                return extents;
            }
        }
    }
}
