using static SwarmNet.Linux.Tests.Archives.RawTar;

namespace SwarmNet.Linux.Tests.Archives;

public class ArchiveTests
{
    [Test]
    public void The_end_blocks_and_the_last_padding_are_optional([Values(515, 700, 1024, 1536, 2048)] int length)
    {
        byte[] tar = [.. new RawTar().File("a", "abc").ToArray(), .. new byte[1024]];
        Assert.That(Read(tar[..length]).Single().Content, Is.EqualTo("abc"u8.ToArray()));
    }

    [Test]
    public void A_cut_in_a_header_or_in_content_is_an_error([Values(1, 511, 512, 514, 1025)] int length) => Assert.That(
        () => Read(new RawTar().File("a", "abc").File("b").ToArray()[..length]),
        Throws.TypeOf<InvalidDataException>().With.Message.EqualTo("unexpected EOF"));

    [Test]
    public void Names_and_attributes_keep_their_bytes()
    {
        var entry = Read(new RawTar().Pax("path=caf\u00e9\n", "SCHILY.xattr.user.a=\u0080\n=\0", "SCHILY.xattr.user.empty=")
            .Link('2', "short", "\u00ff").ToArray()).Single().Entry;

        Assert.That(PathEncoding.GetBytes(entry.Name), Is.EqualTo(Bytes("caf\u00e9\n")));
        Assert.That(PathEncoding.GetBytes(entry.LinkName), Is.EqualTo(Bytes("\u00ff")));
        Assert.That(entry.Attributes.Select(one => $"{one.Key}={Convert.ToHexString(one.Value)}"), Is.EquivalentTo(
            new[] { "user.a=800A3D00", "user.empty=" }));
    }

    [Test]
    public void Sparse_files_are_read([Values("gnu", "0.0", "0.1", "1.0")] string format)
    {
        var entries = Read(new RawTar().Sparse(format, "sparse").File("next").ToArray());
        Assert.That(entries.Select(one => (one.Entry.Type, one.Entry.Name, one.Entry.Size)), Is.EqualTo(
            new[] { (ArchiveEntryType.File, "sparse", 9000L), (ArchiveEntryType.File, "next", 0L) }));
        Assert.That(entries[0].Content, Is.EqualTo(SparseContent()));
    }

    [Test]
    public void Old_and_unusual_headers_are_read()
    {
        var entries = Read(Unusual()).ConvertAll(one => one.Entry);

        Assert.That(entries.Select(entry => $"{(char)entry.Type} {entry.Name} {entry.Size}"), Is.EqualTo(new[]
        {
            "5 v7/ 0", "0 prefix/ustar 0", "0 go17/gnu 0", "0 times 0", "0 second 0", "1 sized-link 0", "0 numbers 0", "0 pax 2",
        }));
        Assert.That((entries[6].Uid, entries[6].Mode, entries[6].Modified),
            Is.EqualTo((0xFFFFFFFEu, (ushort)0x1ED, DateTimeOffset.UnixEpoch)));
        Assert.That(entries[7].Modified, Is.EqualTo(DateTimeOffset.UnixEpoch.AddMilliseconds(1500)));
    }

    [TestCase("size=-1")]
    [TestCase("mtime=soon")]
    [TestCase("path=a\0b")]
    [TestCase("=value")]
    [TestCase("GNU.sparse.numbytes=1")]
    [TestCase("GNU.sparse.map=0,2,1,1", "GNU.sparse.numblocks=2", "GNU.sparse.size=9")]
    [TestCase("GNU.sparse.map=0,2", "GNU.sparse.numblocks=1", "GNU.sparse.size=9")]
    [TestCase("GNU.sparse.map=0,3", "GNU.sparse.numblocks=1", "GNU.sparse.size=1099511627777")]
    public void Malformed_pax_records_are_errors(params string[] records) =>
        Assert.That(() => Read(new RawTar().Pax(records).File("a", "abc").ToArray()), Throws.TypeOf<InvalidDataException>());

    [Test]
    public void A_long_name_has_at_most_one_mebibyte()
    {
        Assert.That(Read(Named(1 << 20)).Single().Entry.Name, Has.Length.EqualTo(1 << 20));
        Assert.That(() => Read(Named((1 << 20) + 1)), Throws.TypeOf<InvalidDataException>().With.Message.Contains("1 MiB"));

        static byte[] Named(int length) => new RawTar().Entry('L', "long", new string('a', length)).File("a").ToArray();
    }

    [Test]
    public void A_file_that_grows_has_the_size_that_was_said()
    {
        using var tar = new MemoryStream();
        new ArchiveWriter(tar).Add(new ArchiveEntry(ArchiveEntryType.File, "a") { Size = 3 }, new MemoryStream(Bytes("0123456789")));
        Assert.That(Read(tar.ToArray()).Single().Content, Is.EqualTo(Bytes("012")));
    }

    [Test]
    public void A_file_that_shrinks_ends_the_archive_without_padding()
    {
        using var tar = new MemoryStream();
        Assert.That(
            () => new ArchiveWriter(tar).Add(new ArchiveEntry(ArchiveEntryType.File, "a") { Size = 20 }, new MemoryStream(Bytes("0123"))),
            Throws.TypeOf<IOException>().With.Message.StartsWith("\"a\" shrank"));
        Assert.That(() => Read(tar.ToArray()), Throws.Exception);
    }

    [Test]
    public void Whatever_is_written_is_read_back()
    {
        var random = new Random(TestSeed.Next());
        for (var round = 0; round < 500; round++)
        {
            var (name, value, content) = (Some(1), Some(0), Some(0));
            var entry = new ArchiveEntry(ArchiveEntryType.File, PathEncoding.GetString(name))
            {
                LinkName = PathEncoding.GetString(Some(1)),
                Size = content.Length,
                Mode = (ushort)random.Next(0x1000),
                Uid = (uint)(random.NextInt64(1L << 32) >> random.Next(32)),
                Modified = DateTimeOffset.FromUnixTimeSeconds(random.NextInt64(9_000_000_000)),
                Attributes = [KeyValuePair.Create("user.a", value)],
            };
            using var tar = new MemoryStream();
            new ArchiveWriter(tar).Add(entry, new MemoryStream(content));

            var read = Read(tar.ToArray()).Single();
            Assert.That(read.Entry with { Attributes = entry.Attributes }, Is.EqualTo(entry));
            Assert.That(new[] { PathEncoding.GetBytes(read.Entry.Name), read.Entry.Attributes[0].Value, read.Content }, Is.EqualTo(
                new[] { name, value, content }));
        }

        byte[] Some(int lowest) => [.. Enumerable.Range(0, random.Next(200)).Select(_ => (byte)random.Next(lowest, 256))];
    }

    [Test]
    public void A_mutated_archive_is_read_or_refused()
    {
        var random = new Random(TestSeed.Next());
        byte[][] seeds = [Unusual(), .. "gnu 0.0 0.1 1.0".Split(' ').Select(format => new RawTar().Sparse(format, "a").ToArray())];
        var (accepted, refused) = (0, 0);
        for (var round = 0; round < 20_000; round++)
        {
            var reader = new ArchiveReader(new MemoryStream(Mutate(seeds[round % seeds.Length], random)));
            try
            {
                while (reader.Next() is { } entry)
                {
                    Assert.That(reader.Extents.All(extent => extent.Offset >= 0 && extent.Offset + extent.Length <= entry.Size));
                    Assert.That((entry.Name + entry.LinkName).Contains('\0', StringComparison.Ordinal), Is.False);
                    reader.CopyTo(Stream.Null);
                }

                accepted++;
            }
            catch (InvalidDataException)
            {
                refused++;
            }
        }

        Assert.That(Math.Min(accepted, refused), Is.GreaterThan(1000));
    }

    /// <summary>Changes bytes that are in use, and repairs the checksums so that the change reaches the parser.</summary>
    private static byte[] Mutate(byte[] seed, Random random)
    {
        var tar = seed.ToArray();
        var interesting = Bytes("0179-,.= \n\0\u0080\u00ffxgLKS5");
        for (var changes = random.Next(1, 4); changes > 0;)
        {
            var at = random.Next(1, tar.Length);
            if (tar[at - 1] != 0)
            {
                tar[at] = interesting[random.Next(interesting.Length)];
                changes--;
                var block = tar.AsSpan(at & ~511, 512);
                if (block[257..].StartsWith("ustar"u8))
                {
                    block[148..156].Fill((byte)' ');
                    Bytes(Octal(block.ToArray().Sum(value => value), 6)).CopyTo(block[148..]);
                }
            }
        }

        return random.Next(10) == 0 ? tar[..random.Next(tar.Length)] : tar;
    }

    private static byte[] Unusual() => new RawTar()
        .Entry('g', "global", "13 path=none\n")
        .Entry('\0', "v7/", "", (257, new string('\0', 8)), (329, "garbage"))
        .Entry('7', "ustar", "", (345, "prefix"))
        .Entry('0', "gnu", "", (257, Gnu), (345, "go17"))
        .Entry('0', "times", "", (257, Gnu), (345, Octal(1) + Octal(2)))
        .Entry('L', "long", "first\0").Entry('L', "long", "second\0rest").File("short")
        .Entry('1', "sized-link", "", (124, Octal(5000)))
        .Entry('0', "numbers", "", (100, " 100755 "), (108, "\u0080\0\0\0\u00ff\u00ff\u00ff\u00fe"), (136, new string('\u00ff', 12)))
        .Pax("path=lost").Pax("path=", "size=2", "mtime=1.50000000001").Entry('0', "pax", "ab", (124, Octal(0)))
        .ToArray();

    private static List<(ArchiveEntry Entry, byte[] Content)> Read(byte[] tar)
    {
        var reader = new ArchiveReader(new MemoryStream(tar));
        var entries = new List<(ArchiveEntry, byte[])>();
        while (reader.Next() is { } entry)
        {
            using var content = new MemoryStream();
            reader.CopyTo(content);
            entries.Add((entry, content.ToArray()));
        }

        return entries;
    }
}
