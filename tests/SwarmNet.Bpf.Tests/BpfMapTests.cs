using System.Net.Sockets;
using SwarmNet.Linux;

namespace SwarmNet.Bpf;

[Category("Kernel")]
public sealed class BpfMapTests
{
    [Test]
    public void A_hash_map_is_a_dictionary_with_a_bound()
    {
        using var map = BpfMap.Create<int, long>(BpfMapType.Hash, 2, "two");
        map[1] = 10;
        Assert.That((map.TryAdd(1, 11), map.TryAdd(2, 20), map[1], map.TryGetValue(3, out _)), Is.EqualTo((false, true, 10L, false)));
        Assert.That(() => map[3] = 30, Throws.TypeOf<BpfException>().With.Message.EqualTo("change map two: it has room for 2 entries and no more (E2BIG)."));
        Assert.That(() => map[3], Throws.TypeOf<KeyNotFoundException>());
        Assert.That((map.Remove(1), map.Remove(1)), Is.EqualTo((true, false)));
        Assert.That(map.ToList(), Is.EqualTo(new[] { KeyValuePair.Create(2, 20L) }));
    }

    [TestCase(BpfMapType.Hash)]
    [TestCase(BpfMapType.Array)]
    public void Thousands_are_written_and_listed_at_once(BpfMapType type)
    {
        int[] keys = [.. Enumerable.Range(0, 5000)];
        using var map = BpfMap.Create<int, long>(type, keys.Length);
        map.SetMany(keys, [.. keys.Select(static key => key * 3L)]);
        Assert.That(map.ToList().OrderBy(static entry => entry.Key), Is.EqualTo(keys.Select(static key => KeyValuePair.Create(key, key * 3L))));
    }

    [Test]
    public void Counters_sum_what_programs_count()
    {
        using var counters = BpfCounters.Create(2);
        using var program = BpfProgram.Load(BpfProgramType.SchedCls, new BpfAssembler()
            .Store(BpfSize.Word, BpfRegister.R10, -4, 1).Lookup(counters, -4).JumpIfZero(BpfRegister.R0, "end")
            .Move(BpfRegister.R1, 1).AtomicAdd(BpfSize.DoubleWord, BpfRegister.R0, 0, BpfRegister.R1).Label("end").Return(0));
        Parallel.For(0, 1000, _ => program.Run(new byte[64], out byte[] _));
        Assert.That((counters[0], counters[1]), Is.EqualTo((0, 1000)));
        Assert.That(() => counters[2], Throws.TypeOf<BpfException>().With.Property("Errno").EqualTo(Errno.ENOENT));
    }

    [Test]
    public void A_trie_finds_the_longest_prefix()
    {
        using var map = BpfMap.Create<Prefix, int>(BpfMapType.LpmTrie, 8);
        map[new Prefix(8, 0x0a)] = 1;
        map[new Prefix(16, 0x01_0a)] = 2;
        Assert.That((map[new Prefix(32, 0x09_09_01_0a)], map[new Prefix(32, 0x09_09_02_0a)], map.TryGetValue(new Prefix(32, 0x0b), out _)), Is.EqualTo((2, 1, false)));
    }

    [Test]
    public void Socket_storage_is_found_by_descriptor()
    {
        using var map = BpfMap.Create<int, Guid>(BpfMapType.SkStorage, 0);
        using Socket one = new(SocketType.Dgram, ProtocolType.Udp), other = new(SocketType.Dgram, ProtocolType.Udp);
        var value = Guid.NewGuid();
        map[(int)one.Handle] = value;
        Assert.That((map[(int)one.Handle], map.TryGetValue((int)other.Handle, out _)), Is.EqualTo((value, false)));
        Assert.That(map.ToList, Throws.TypeOf<BpfException>().With.Message.Contains("cannot be listed"));
    }

    [Test]
    public void Single_entries_allocate_nothing()
    {
        using var map = BpfMap.Create<int, long>(BpfMapType.Hash, 4);
        long least = long.MaxValue;
        for (int round = 0; round < 3; round++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            for (int i = 0; i < 100; i++)
            {
                map[1] = i;
                _ = map.TryGetValue(1, out _) && map.Remove(1) && map.Remove(1);
            }

            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
        }

        Assert.That(least, Is.Zero);
    }

    [Test]
    public void A_pinned_map_outlives_its_descriptor_and_opens_with_its_own_sizes_only()
    {
        string folder = Directory.CreateTempSubdirectory("swarmnet-bpf-").FullName, pin = Path.Combine(folder, "map");
        try
        {
            using (var map = BpfMap.Create<int, long>(BpfMapType.Hash, 4))
            {
                map[1] = 7;
                Assert.That(() => map.Pin(pin), Throws.TypeOf<BpfException>().With.Message.Contains("must be in a BPF file system"));
                BpfFileSystem.Mount(folder);
                map.Pin(pin);
            }

            BpfFileSystem.Mount(folder);
            using BpfMap<int, long> again = BpfMap.Find<int, long>(pin)!;
            Assert.That((again[1], again.Capacity, again.Type), Is.EqualTo((7L, 4, BpfMapType.Hash)));
            Assert.That(BpfMap.Find<int, long>($"{pin}2"), Is.Null);
            Assert.That(() => BpfMap.Find<int, int>(pin), Throws.TypeOf<BpfException>().With.Message.Contains("keys of 4 bytes and values of 8"));
            Assert.That(() => BpfLink.Find(pin), Throws.TypeOf<BpfException>().With.Message.Contains("is no link"));
        }
        finally
        {
            BpfFileSystem.Delete(folder);
        }

        Assert.That(folder, Does.Not.Exist);
    }

    [Test]
    public void Impossible_maps_are_refused()
    {
        Assert.That(() => BpfMap.Create<int, int>(BpfMapType.Hash, 1, "a-b"), Throws.ArgumentException.With.Message.Contains("at most 15 letters"));
        Assert.That(() => BpfMap.Create<int, int>((BpfMapType)5, 1), Throws.TypeOf<ArgumentOutOfRangeException>(), "one for each processor");
        Assert.That(() => BpfMap.Create<long, int>(BpfMapType.Array, 1), Throws.TypeOf<BpfException>().With.Property("Errno").EqualTo(Errno.EINVAL).And.Message.Contains("keys of 8 bytes"));
    }

    private readonly record struct Prefix(int Length, uint Address);
}
