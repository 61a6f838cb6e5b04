using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using SwarmNet.Linux;

namespace SwarmNet.Raft.Tests;

[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class SnapshotStoreTests : IDisposable
{
    private const int Block = SnapshotWriter.BlockBytes;

    private static readonly RaftMembership s_members = new([7, 8], [9]);
    private static readonly byte[] s_key = RandomNumberGenerator.GetBytes(AesGcmTransform.KeyBytes);

    private readonly TempFolder _folder = new();
    private readonly FailingFiles _files = new();

    public void Dispose() => _folder.Dispose();

    [Test]
    public void A_state_comes_back_from_any_offset([Values(0, 1, Block - 1, Block, Block + 1, 3 * Block)] int length, [Values] bool encrypted)
    {
        byte[] state = RandomNumberGenerator.GetBytes(length);
        Store(encrypted ? [s_key] : []).Save(5, 2, s_members, stream => Array.ForEach([.. state.Chunk(1000)], chunk => stream.Write(chunk)));
        SnapshotStore store = Store(encrypted ? [s_key] : []);
        SnapshotHeader header = store.FindNewest([])!;
        Assert.That((header.Index, header.Term, header.Membership, header.LengthBytes), Is.EqualTo((5ul, 2ul, s_members, (long)length)));
        using SnapshotReader reader = store.Open(5);
        foreach (int offset in (int[])[length / 2, 0, length])
        {
            reader.Offset = offset;
            Assert.That(Rest(reader).SequenceEqual(state.AsSpan(offset)), $"from {offset}");
        }
    }

    [Test]
    public void Neither_writing_nor_receiving_nor_reading_waits_for_the_whole()
    {
        SnapshotStore store = Store([]);
        store.Save(5, 2, s_members, stream =>
        {
            stream.Write(new byte[(3 * Block) + 1]);
            Assert.That(new FileInfo(Directory.GetFiles(_folder).Single()).Length, Is.GreaterThan(3 * Block));
        });
        using SnapshotReceiver receiver = new(store);
        receiver.Take(Piece(new byte[2 * Block], 0, isLast: false));
        Assert.That(new FileInfo(Directory.GetFiles(_folder, "*.tmp").Single()).Length, Is.GreaterThan(2 * Block));

        using SnapshotReader reader = store.Open(5);
        reader.ReadExactly(new byte[Block]);
        Change(5, bytes => bytes[^(2 * Block)] ^= 1);
        Assert.That(() => Rest(reader), Throws.InstanceOf<RaftDamagedException>(), "the rest is read only now, and checked");
    }

    [Test]
    public void Every_changed_byte_and_every_cut_is_damage()
    {
        SnapshotStore store = Store([]);
        store.Save(5, 2, s_members, static stream => stream.Write("state"u8));
        byte[] sound = File.ReadAllBytes(PathOf(5));
        for (int i = 0; i < sound.Length; i++)
        {
            foreach (byte[] unsound in (byte[][])[sound[..i], [.. sound[..i], (byte)(sound[i] ^ 3), .. sound[(i + 1)..]], [.. sound[..i], (byte)(sound[i] ^ 128), .. sound[(i + 1)..]]])
            {
                File.WriteAllBytes(PathOf(5), unsound);
                Assert.That(() => store.FindNewest([]), Throws.InstanceOf<RaftDamagedException>(), $"byte {i}");
            }
        }
    }

    [Test]
    public void Without_the_key_no_block_can_be_moved_or_cut_off([Values] bool cut)
    {
        SnapshotStore store = Store([s_key]);
        SnapshotHeader header = store.Save(5, 2, s_members, static stream => stream.Write(new byte[2 * Block]));
        int stored = SnapshotWriter.StoredBytes(Block, new AesGcmTransform(s_key));
        byte[][] blocks = [.. File.ReadAllBytes(PathOf(5))[header.ByteCount..].Chunk(stored)];
        blocks = cut ? [blocks[0], blocks[2]] : [blocks[1], blocks[0], blocks[2]];
        for (int i = 0; i < blocks.Length; i++)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(blocks[i].AsSpan(^4), Crc32C.Append((uint)i + 1, blocks[i].AsSpan(..^4)));
        }

        File.WriteAllBytes(PathOf(5), [.. (header with { LengthBytes = cut ? Block : 2 * Block }).ToBytes(), .. blocks.SelectMany(static block => block)]);
        Assert.That(() => store.FindNewest([]), Throws.InstanceOf<RaftDamagedException>());
    }

    [Test]
    public void A_file_of_version_1_is_read([Values] bool encrypted)
    {
        IPayloadTransform transform = new PayloadTransforms(encrypted ? [s_key] : []).Current;
        byte[] stored = new byte[5 + transform.MaxOverheadBytes];
        transform.Store(5, "state"u8, stored);
        using MemoryStream file = new();
        using BinaryWriter writer = new(file);
        writer.Write("SWRAFTSN"u8);
        writer.Write(1);
        writer.Write(transform.Id);

        // Node, index, term; two voters and no membership; the length; the voters.
        Array.ForEach([7ul, 5ul, 2ul, 2ul, (ulong)stored.Length, 7ul, 8ul], writer.Write);
        writer.Write(stored);
        writer.Write(Crc32C.Append(0, file.ToArray()));
        File.WriteAllBytes(PathOf(5), file.ToArray());

        SnapshotStore store = Store([s_key]);
        Assert.That(store.FindNewest([]), Is.EqualTo(new SnapshotHeader(transform.Id, 7, 5, 2, new RaftMembership([7, 8]), 5)));
        using SnapshotReader reader = store.Open(5);
        Assert.That(Rest(reader), Is.EqualTo("state"u8.ToArray()));
    }

    [Test]
    public void One_that_takes_the_name_of_a_damaged_one_stays()
    {
        Store([]).Save(3, 2, s_members, static _ => { });
        Store([]).Save(5, 2, s_members, static _ => { });
        Change(5, static bytes => bytes[^1] ^= 1);
        SnapshotStore store = Store([]);
        Assert.That(store.FindNewest([])!.Index, Is.EqualTo(3));
        store.Save(5, 2, s_members, static _ => { });
        Assert.That(Store([]).FindNewest([])!.Index, Is.EqualTo(5));
    }

    [Test]
    public void A_full_disk_leaves_nothing_whatever_the_state_machine_makes_of_it([Values] bool swallows)
    {
        _files.WritesLeft = 1;
        void Write(Stream stream)
        {
            try
            {
                stream.Write(new byte[3 * Block]);
            }
            catch (RaftException exception)
            {
                _ = swallows ? 0 : throw new InvalidOperationException("wrapped", exception);
            }
        }

        Assert.That(() => Store([]).Save(5, 2, s_members, Write), Throws.InstanceOf<RaftDiskFullException>());
        Assert.That(Directory.GetFiles(_folder), Is.Empty);
    }

    [Test]
    public void A_piece_that_meets_a_full_disk_is_tried_again([Range(0, 6)] int failingWrite)
    {
        _files.WritesLeft = failingWrite;
        byte[] state = RandomNumberGenerator.GetBytes((5 * Block) + 7);
        using SnapshotReceiver receiver = new(Store([s_key]));
        SnapshotReader? whole = null;
        int failures = 0;
        for (int offset = 0; whole is null;)
        {
            int end = Math.Min(state.Length, offset + (2 * Block) + 1);
            try
            {
                whole = receiver.Take(Piece(state[offset..end], offset, end == state.Length));
                offset = end;
            }
            catch (RaftDiskFullException)
            {
                failures++;
            }
        }

        using SnapshotReader reader = whole;
        Assert.That((failures, Rest(reader).SequenceEqual(state)), Is.EqualTo((1, true)));
        Assert.That(Directory.GetFiles(_folder), Is.EqualTo(new[] { PathOf(5) }));
    }

    [Test]
    public void A_failed_fsync_is_not_tried_again()
    {
        using SnapshotReceiver receiver = new(Store([]));
        receiver.Take(Piece([1], 0, isLast: false));
        _files.FlushFails = true;
        Assert.That(() => receiver.Take(Piece([2], 1, isLast: true)), Throws.InstanceOf<RaftDiskFullException>());
        _files.FlushFails = false;
        Assert.That(() => receiver.Take(Piece([2], 1, isLast: true)), Throws.TypeOf<RaftStorageException>());
    }

    [Test]
    public void One_that_the_log_has_overtaken_goes()
    {
        using SnapshotReceiver receiver = new(Store([]));
        receiver.Take(Piece([1], 0, isLast: false));
        receiver.Committed(4);
        Assert.That(Directory.GetFiles(_folder), Has.Length.EqualTo(1));
        receiver.Committed(5);
        Assert.That(Directory.GetFiles(_folder), Is.Empty);
    }

    [Test]
    public void One_that_was_begun_with_a_key_that_is_forgotten_meanwhile_ends_with_the_new_one()
    {
        byte[] newer = RandomNumberGenerator.GetBytes(AesGcmTransform.KeyBytes);
        byte[] state = RandomNumberGenerator.GetBytes(2 * Block);
        using PayloadTransforms transforms = new([s_key]);
        using SnapshotReceiver receiver = new(new SnapshotStore(_folder, 7, transforms, _files));
        receiver.Take(Piece(state[..Block], 0, isLast: false));
        transforms.Add(newer);
        transforms.ForgetOlder();
        receiver.Take(Piece(state[Block..], Block, isLast: true))!.Dispose();
        using SnapshotReader reader = Store([newer]).Open(5);
        Assert.That(Rest(reader).SequenceEqual(state));
        Assert.That(Directory.GetFiles(_folder), Is.EqualTo(new[] { PathOf(5) }));
    }

    [Test, CancelAfter(30_000)]
    public async Task A_follower_gets_the_rest_of_its_snapshot_when_newer_ones_have_replaced_it(CancellationToken cancellationToken)
    {
        SnapshotStore store = Store([]);
        byte[] state = RandomNumberGenerator.GetBytes((1 << 20) + 5);
        store.Save(5, 2, s_members, stream => stream.Write(state));
        using SemaphoreSlim read = new(0);
        SnapshotSender sender = new(
            store, new RaftNodeOptions { Directory = _folder, NodeId = 7 }, Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance, () => read.Release());
        RaftSnapshotChunk first = (await PieceAsync(8, 0))!;
        store.Save(6, 2, s_members, static _ => { });
        store.Save(7, 2, s_members, static _ => { });
        RaftSnapshotChunk second = (await PieceAsync(8, (ulong)first.Data.Length))!;
        Assert.That((first.IsLast, second.IsLast), Is.EqualTo((false, true)));
        Assert.That(first.Data.ToArray().Concat(second.Data.ToArray()).SequenceEqual(state));
        Assert.That(await PieceAsync(9, 0), Is.Null, "who begins now needs a newer one");
        Assert.That(await PieceAsync(8, (ulong)state.Length), Is.Not.Null, "a probe may follow the last piece");
        sender.CloseFiles();
        Assert.That(await PieceAsync(8, (ulong)state.Length), Is.Null, "a full disk or a new key comes first");

        async Task<RaftSnapshotChunk?> PieceAsync(ulong follower, ulong offset)
        {
            RaftMessage asked = new() { Type = RaftMessageType.InstallSnapshot, To = follower, LogIndex = 5, PieceBytes = 1 << 20 };
            sender.Ask(asked with { Offset = offset });
            Assert.That(sender.TryTake(out _), Is.False);
            await read.WaitAsync(cancellationToken);
            Assert.That(sender.TryTake(out RaftMessage message));
            return message.Snapshot;
        }
    }

    private static RaftSnapshotChunk Piece(byte[] data, int offset, bool isLast) => new(5, 2, s_members, (ulong)offset, new ReadOnlySequence<byte>(data), isLast);

    private static byte[] Rest(Stream stream)
    {
        using MemoryStream rest = new();
        stream.CopyTo(rest);
        return rest.ToArray();
    }

    private SnapshotStore Store(ReadOnlyMemory<byte>[] keys) => new(_folder, 7, new PayloadTransforms(keys), _files);

    private string PathOf(ulong index) => _folder.Of($"{index:x16}.snap");

    private void Change(ulong index, Action<byte[]> change)
    {
        byte[] bytes = File.ReadAllBytes(PathOf(index));
        change(bytes);
        using FileStream file = new(PathOf(index), FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        file.Write(bytes);
    }
}
