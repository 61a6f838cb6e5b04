using System.Buffers.Binary;
using System.Globalization;
using Google.Protobuf;
using SwarmNet.Linux;

namespace SwarmNet.Features.Migration;

/// <summary>
/// What etcd's write-ahead log holds after a snapshot. Segments are named <c>SEQUENCE-FIRSTINDEX.wal</c>, in hexadecimal. Each record
/// follows a little-endian 64-bit word with its length, whose top byte gives the padding after the record.
/// </summary>
internal sealed class DockerLog
{
    private const int SectorBytes = 512;

    private readonly ulong _after;
    private readonly List<WalEntry> _entries = [];
    private uint _crc;

    private DockerLog(ulong after) => _after = after;

    /// <summary>The manager that wrote the log.</summary>
    public DockerMember Owner { get; private set; } = new();

    /// <summary>The last term and commit index that reached the disk.</summary>
    public WalState State { get; private set; } = new();

    /// <summary>The entries after the snapshot, without gaps, and still encrypted. The last ones may be uncommitted.</summary>
    public IReadOnlyList<WalEntry> Entries => _entries;

    /// <summary>Reads the entries that follow index <paramref name="after"/>.</summary>
    public static DockerLog Read(string folder, ulong after)
    {
        var segments = Directory.GetFiles(folder, "*.wal").Order(StringComparer.Ordinal).ToList();
        var first = segments.FindLastIndex(path => FirstIndexOf(path) <= after);
        if (first < 0)
        {
            throw MigrationException.Damaged($"no log segment continues from entry {after}");
        }

        var log = new DockerLog(after);
        for (var i = first; i < segments.Count; i++)
        {
            log.ReadSegment(segments[i], isLast: i == segments.Count - 1);
        }

        var last = after + (ulong)log._entries.Count;
        return log.State.Commit <= last ? log
            : throw MigrationException.Damaged($"entry {log.State.Commit} is committed, but the log ends at entry {last}");
    }

    private static ulong FirstIndexOf(string path) =>
        Path.GetFileNameWithoutExtension(path).Split('-') is [_, var text]
        && ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var index)
            ? index
            : throw MigrationException.Damaged($"{path} is not the name of a log segment");

    /// <summary>Segments are preallocated, so a write that was interrupted or is in progress leaves a sector of zeros.</summary>
    private static bool IsTorn(ReadOnlySpan<byte> file, int start, int end)
    {
        for (var at = start; at < end; at += SectorBytes - (at % SectorBytes))
        {
            if (!file[at..Math.Min(end, at + SectorBytes - (at % SectorBytes))].ContainsAnyExcept((byte)0))
            {
                return true;
            }
        }

        return false;
    }

    private void ReadSegment(string path, bool isLast)
    {
        ReadOnlySpan<byte> file = File.ReadAllBytes(path);
        for (var at = 0; file.Length - at >= sizeof(long) && BinaryPrimitives.ReadInt64LittleEndian(file[at..]) is not 0 and var frame;)
        {
            var start = at + sizeof(long);
            var length = frame & ((1L << 56) - 1);
            var end = start + length + (frame < 0 ? (frame >> 56) & 7 : 0);
            if (end > file.Length || TryVerify(file.Slice(start, (int)length)) is not { } record)
            {
                if (isLast && (end > file.Length || IsTorn(file, start, (int)end)))
                {
                    return;
                }

                throw MigrationException.Damaged($"the record at byte {at} of {path} fails its checksum");
            }

            Apply(record);
            at = (int)end;
        }
    }

    private WalRecord? TryVerify(ReadOnlySpan<byte> bytes)
    {
        WalRecord record;
        try
        {
            record = WalRecord.Parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }

        // A segment begins with the checksum of those before it, which may have been deleted.
        _crc = record.Kind == WalRecord.Types.Kind.Crc && _crc == 0 ? record.Crc : Crc32C.Append(_crc, record.Data.Span);
        return _crc == record.Crc ? record : null;
    }

    private void Apply(WalRecord record)
    {
        switch (record.Kind)
        {
            case WalRecord.Types.Kind.Metadata:
                Owner = DockerMember.Parser.ParseFrom(record.Data);
                break;
            case WalRecord.Types.Kind.State:
                State = WalState.Parser.ParseFrom(record.Data);
                break;
            case WalRecord.Types.Kind.Entry:
                Append(WalEntry.Parser.ParseFrom(record.Data));
                break;
            case WalRecord.Types.Kind.Crc or WalRecord.Types.Kind.Snapshot:
                break;
            default:
                throw MigrationException.Damaged($"the log has a record of the unknown type {(int)record.Kind}");
        }
    }

    private void Append(WalEntry entry)
    {
        if (entry.Index <= _after)
        {
            return;
        }

        var position = entry.Index - _after - 1;
        if (position > (ulong)_entries.Count)
        {
            throw MigrationException.Damaged($"the log lacks entry {_after + (ulong)_entries.Count + 1}");
        }

        // A new leader overwrites entries that were never committed.
        _entries.RemoveRange((int)position, _entries.Count - (int)position);
        _entries.Add(entry);
    }
}
