using System.IO.MemoryMappedFiles;
using System.IO.Pipelines;
using Google.Protobuf;
using SwarmNet.EngineApi;
using SwarmNet.Features.Volumes;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Features.Volumes.Patches;
using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Linux;
using SwarmNet.Protocol;
using SwarmNet.Testing;
using static SwarmNet.Features.Tests.Volumes.PatchRig;

namespace SwarmNet.Features.Tests.Volumes;

/// <summary>Snapshots and their patches, on real file systems.</summary>
[Category("Kernel")]
public sealed class PatchTests
{
    private const string Tree = """
        mkdir a b empty; echo one >a/x; echo two >b/x; echo data >x; chown 7:8 x; chmod 4604 x; ln x a/y; ln -s /etc y; mkfifo b/y
        mknod null c 1 3; truncate -s 8M sparse; echo end >>sparse; echo odd >"$(printf 'not\377utf8')"; head -c 4M /dev/urandom >large
        """;

    private const string Poke = "printf %s $RANDOM | dd of=large bs=1 seek=999999 conv=notrunc status=none";

    private static readonly string[] s_paths = ["a", "b", "x", "y", "a/x", "a/y", "b/x", "b/y", "a/b", "a/b/x", "large", "sparse"];

    // An ACL that gives the user 7 all rights, as the kernel stores it.
    private static readonly byte[] s_acl = Convert.FromHexString(
        "02000000" + "01000700ffffffff" + "0200070007000000" + "04000500ffffffff" + "10000700ffffffff" + "20000500ffffffff");

    // Many fail for what the paths are at that moment. None follows a link.
    private static readonly string[] s_changes =
    [
        "plain $p && head -c $n /dev/urandom >$p",
        "plain $p && head -c 1500000 /dev/urandom >$p",
        "plain $p && head -c 5000 /dev/urandom | dd of=$p seek=$n oflag=seek_bytes conv=notrunc",
        "plain large && head -c 9 /dev/urandom | dd of=large seek=$n oflag=seek_bytes conv=notrunc",
        "plain $p && cp -p $p times && echo $n | dd of=$p conv=notrunc && touch -r times $p",
        "plain $p && truncate -s $n $p",
        "plain $p && fallocate -p -o $n -l 70000 $p",
        "plain $p && cp -p $p copy && mv copy $p",
        "plain $p && ln -f $p $q",
        "mv -T $p $q",
        "rm -rf $p",
        "rm -rf $p; mkdir -p $p",
        "rm -rf $p; ln -s nowhere$n $p",
        "rm -rf $p; mkfifo $p",
        "chown -h $((n % 9)):3 $p",
        "[ ! -L $p ] && chmod $((n % 8))7$((n % 7))0 $p",
        "touch -chd @$n $p",
    ];

    [TestCase("ext4", "ext4")]
    [TestCase("subvolume", "btrfs")]
    [TestCase("btrfs", "tmpfs")]
    [TestCase("xfs", "xfs", Category = "Long")]
    [TestCase("tmpfs", "btrfs", Category = "Long")]
    [Category("Slow")]
    public async Task After_any_changes_a_patch_gives_an_equal_copy_and_leaves_the_earlier_one_as_it_was(string source, string target)
    {
        var random = new Random(TestSeed.Next());
        using var rig = await CopiedAsync(source, target);
        var earlier = Describe(rig.Data);
        for (var round = 0; round < int.Parse(Environment.GetEnvironmentVariable("SWARMNET_PATCH_ROUNDS") ?? "20", null); round++)
        {
            // Some snapshots never reach the target, and some are given up half done.
            var scripts = new List<string>();
            do
            {
                scripts.Add(Change(rig, random));
                await (random.Next(2) == 0 ? SettleAsync() : Task.CompletedTask);
                using var timeout = new CancellationTokenSource(random.Next(3) == 0 ? random.Next(10) : Timeout.Infinite);
                await ((Task)rig.TakeAsync(cancellationToken: timeout.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            while (scripts.Count < 4 && random.Next(3) == 0);

            await rig.CopyAsync(checksAll: random.Next(4) == 0);
            var now = Describe(rig.Data);
            Assert.That(Describe(rig.Standbys[0]), Is.EqualTo(now), $"round {round}: {string.Join('\n', scripts)}");
            Assert.That(Describe(rig.Standbys[1]), Is.EqualTo(earlier), $"round {round}: {string.Join('\n', scripts)}");
            rig.RemoveEarlierStandbys();
            earlier = now;
        }
    }

    [TestCase("ext4", "ext4", SnapshotMethod.Compare)]
    [TestCase("btrfs", "btrfs", SnapshotMethod.Convertible)]
    [TestCase("subvolume", "btrfs", SnapshotMethod.Subvolume)]
    public async Task A_changed_block_is_all_that_travels_and_an_unchanged_file_is_not_staged(
        string source, string target, SnapshotMethod method)
    {
        using var rig = await CopiedAsync(source, target);
        List<(ulong Snapshot, ulong Standby)> inodes = [];
        for (var round = 0; round < 4; round++)
        {
            Shell(rig.Data, Poke);
            await SettleAsync();
            var (id, snapshot) = await rig.TakeAsync();
            await rig.SendAsync(id);
            rig.RemoveEarlierStandbys();
            Assert.That((snapshot.Method, snapshot.FrozenBytes), Is.EqualTo((method, 0)));
            Assert.That(rig.Sent, Is.InRange(4096, 6000));
            inodes.Add((InodeOf(rig.Snapshot + "/large"), InodeOf(rig.Standbys[0] + "/large")));
        }

        Assert.That(Describe(rig.Standbys[0]), Is.EqualTo(Describe(rig.Data)));
        Assert.That(inodes[3].Standby, Is.EqualTo(inodes[1].Standby), "the file of the copy before the last is patched");
        Assert.That(method == SnapshotMethod.Convertible || inodes.DistinctBy(one => one.Snapshot).Count() == 1);
    }

    [TestCase("tmpfs")]
    [TestCase("ext4")]
    [TestCase("btrfs")]
    [TestCase("subvolume")]
    public async Task Writes_through_a_memory_mapping_arrive(string source)
    {
        using var rig = await CopiedAsync(source, "tmpfs");
        using var file = new FileStream(rig.Data + "/large", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        using var mapping = MemoryMappedFile.CreateFromFile(file, null, 0, MemoryMappedFileAccess.ReadWrite, default, leaveOpen: true);
        using var view = mapping.CreateViewAccessor();
        for (var round = 1L; round <= 3; round++)
        {
            // Only the first write to a clean page changes the times.
            view.Write(8192, -round);
            await SettleAsync();
            view.Write(8192, round);
            await rig.CopyAsync();
            Assert.That(BitConverter.ToInt64(await File.ReadAllBytesAsync(rig.Standbys[0] + "/large"), 8192), Is.EqualTo(round));
        }
    }

    [Test]
    [CancelAfter(120_000)]
    public async Task A_write_that_the_disk_delays_beyond_a_pass_arrives([Values] bool isMove, CancellationToken cancellationToken)
    {
        using var rig = await CopiedAsync("ext4", "tmpfs");
        await using (await DelayedWrite.BeginAsync(rig.Data + "/large", cancellationToken))
        {
            await SettleAsync();
            await rig.StageAsync(SnapshotPurpose.Precopy);
        }

        if (isMove)
        {
            rig.Source.Stamps.Write("data", new(rig.Stamp) { State = VolumeStamp.Types.State.Sealed, SuccessorId = "successor" });
            rig.Transfers.Install("data", await rig.StageAsync(SnapshotPurpose.Move));
        }
        else
        {
            await rig.CopyAsync();
        }

        Assert.That(Describe(isMove ? rig.Target.Find("data")!.Path : rig.Standbys[0]), Is.EqualTo(Describe(rig.Data)));
    }

    [TestCase("ext4", "xfs")]
    [TestCase("xfs", "ext4")]
    [TestCase("xfs", "xfs")]
    [Category("Long")]
    public async Task An_ACL_travels_to_and_from_XFS(string source, string target)
    {
        using var rig = await CopiedAsync(source, target);
        FileNodes.SetAttribute(rig.Data + "/a", "system.posix_acl_default", s_acl);
        FileNodes.SetAttribute(rig.Data + "/large", "system.posix_acl_access", s_acl);

        foreach (var method in (TransferMethod[])[TransferMethod.Patch, TransferMethod.Rsync, TransferMethod.Thorough])
        {
            await rig.CopyAsync(method, checksAll: true);
            Assert.That(FileNodes.TryGetAttribute(rig.Standbys[0] + "/large", "system.posix_acl_access"), Is.EqualTo(s_acl));
        }
    }

    [Test]
    public async Task A_live_export_fails_if_the_volume_is_converted_meanwhile()
    {
        using var rig = await CopiedAsync("btrfs", "tmpfs");
        var pipe = new Pipe();
        var export = VolumeArchive.WriteAsync(rig.Data, pipe.Writer.AsStream(), isLive: true, default);
        await pipe.Reader.AsStream().ReadExactlyAsync(new byte[1]);

        SubvolumeConversion.Run(rig.Source, "data");
        await pipe.Reader.CompleteAsync();

        await Assert.ThrowsAsync<ApiException>(() => export);
    }

    [Test]
    public async Task Extended_attributes_come_and_go_and_none_is_inherited()
    {
        using var rig = await CopiedAsync("ext4", "ext4");
        FileNodes.SetAttribute(rig.Data + "/a", "system.posix_acl_default", s_acl);
        FileNodes.SetAttribute(rig.Data + "/large", "user.one", "1"u8);
        await rig.CopyAsync();
        FileSystems.RemoveAttribute(rig.Data + "/large", "user.one");
        Shell(rig.Data, "mv b/x a/moved; echo new >a/new");
        await rig.CopyAsync();
        Assert.That(Describe(rig.Standbys[0]), Is.EqualTo(Describe(rig.Data)));
        Assert.That(FileNodes.ListAttributes(rig.Standbys[1] + "/large"), Is.EqualTo(["user.one"]));
    }

    [TestCase("cp -p large times; " + Poke + "; touch -r times large; rm times; touch -r a .")]
    [TestCase("rm b/x")]
    [TestCase("chmod 777 empty")]
    public async Task The_verification_finds_a_damaged_copy_and_rsync_repairs_it(string damage)
    {
        using var rig = await CopiedAsync("tmpfs", "tmpfs");
        Shell(rig.Standbys[0], damage);
        Assert.That(await FaultAsync(() => rig.CopyAsync(checksAll: true)), Is.EqualTo(CopyFault.Differs));
        await rig.CopyAsync(TransferMethod.Thorough);
        await rig.CopyAsync(checksAll: true);
        Assert.That(Describe(rig.Standbys[0]), Is.EqualTo(Describe(rig.Data)));
    }

    [Test]
    public async Task A_snapshot_that_has_lost_a_file_is_not_sent_and_the_next_one_begins_anew()
    {
        using var rig = await CopiedAsync("ext4", "tmpfs");
        Shell(rig.Snapshot, "rm large");
        Assert.That(await FaultAsync(() => rig.CopyAsync(TransferMethod.Rsync)), Is.EqualTo(CopyFault.Damaged));
        Assert.That(await FaultAsync(() => rig.CopyAsync()), Is.EqualTo(CopyFault.NoBasis));
        await rig.CopyAsync(TransferMethod.Rsync);
        Assert.That(Describe(rig.Standbys[0]), Is.EqualTo(Describe(rig.Data)));
    }

    [Test]
    public async Task Only_the_snapshot_that_the_leader_names_is_sent()
    {
        using var rig = await CopiedAsync("tmpfs", "tmpfs");
        var (id, _) = await rig.TakeAsync();
        await rig.TakeAsync();
        Assert.That((await Assert.ThrowsAsync<ApiException>(() => rig.SendAsync(id)))!.Message, Does.Contain("or a later one"));
    }

    [TestCase("ext4", "ext4")]
    [TestCase("subvolume", "btrfs")]
    public async Task A_move_starts_from_the_standby_copy_and_shares_no_file_with_it(string source, string target)
    {
        using var rig = await CopiedAsync(source, target);
        var standby = Describe(rig.Data);
        Shell(rig.Data, Poke);
        var unfinished = await rig.StageAsync(SnapshotPurpose.Precopy);
        Assert.That(rig.Sent, Is.LessThan(16 << 10));
        Assert.Throws<ApiException>(() => rig.Transfers.Install("data", unfinished));
        await Assert.ThrowsAsync<ApiException>(() => rig.TakeAsync(SnapshotPurpose.Move), "the volume is not sealed yet");

        Shell(rig.Data, Poke + "; rm -r b");
        rig.Source.Stamps.Write("data", new VolumeStamp(rig.Stamp) { State = VolumeStamp.Types.State.Sealed, SuccessorId = "successor" });
        rig.Transfers.Install("data", await rig.StageAsync(SnapshotPurpose.Move));
        Assert.That(rig.Sent, Is.LessThan(16 << 10));
        Assert.That(Describe(rig.Target.Find("data")!.Path), Is.EqualTo(Describe(rig.Data)));
        Shell(rig.Target.Find("data")!.Path, "find . -type f -exec sh -c 'echo written >>\"$1\"' sh {} ';'");
        Assert.That(Describe(rig.Standbys[0]), Is.EqualTo(standby));
    }

    [Test]
    public async Task A_move_starts_from_an_old_copy_and_leaves_it_as_it_was()
    {
        using var rig = new PatchRig("tmpfs", "tmpfs");
        Shell(rig.Data, Tree);
        var old = rig.Target.Create("data", new Dictionary<string, string>(), new Dictionary<string, string>()).Path;
        rig.Target.Stamps.Write("data", rig.Stamp.In(VolumeStamp.Types.State.Superseded));
        Shell(rig.Data, $"cp -a . {old}; {Poke}");
        var before = new VolumeDisk(rig.Target, null!).FingerprintOf("data");
        Assert.That(await FaultAsync(() => rig.StageAsync(SnapshotPurpose.Precopy)), Is.EqualTo(CopyFault.NoBasis));
        await rig.StageAsync(SnapshotPurpose.Precopy, TransferMethod.Rsync);
        Assert.That(rig.Sent, Is.LessThan(64 << 10));
        await rig.StageAsync(SnapshotPurpose.Precopy);
        Assert.That(new VolumeDisk(rig.Target, null!).FingerprintOf("data"), Is.EqualTo(before));
    }

    [Test]
    public async Task A_folder_on_Btrfs_becomes_a_subvolume_with_all_it_had_and_its_patches_go_on()
    {
        using var rig = await CopiedAsync("btrfs", "btrfs");
        FileNodes.SetAttribute(rig.Data, "user.one", "1"u8);
        Shell(rig.Data, "chown 7:8 .; chmod 700 .");
        var before = Describe(rig.Data);
        SubvolumeConversion.Run(rig.Source, "data");
        Assert.That((FileSystems.IsSubvolume(rig.Data), Describe(rig.Data)), Is.EqualTo((true, before)));

        var (id, snapshot) = await rig.TakeAsync();
        await rig.SendAsync(id);
        Assert.That((snapshot.Method, Describe(rig.Standbys[0])), Is.EqualTo((SnapshotMethod.Subvolume, before)));
        Assert.That(rig.Sent, Is.LessThan(16 << 10));

        rig.Source.Remove("data");
        FileTree.Remove(rig.Source.SnapshotFolder);
        Assert.That(rig.Source.List(), Is.Empty);
    }

    [Test]
    public async Task A_subvolume_inside_a_volume_is_not_left_out()
    {
        using var rig = await CopiedAsync("subvolume", "tmpfs");
        FileSystems.CreateSubvolume(rig.Data + "/nested");
        Shell(rig.Data, "echo inside >nested/file");
        Assert.That(await FaultAsync(() => rig.TakeAsync()), Is.EqualTo(CopyFault.Disturbed));
        await rig.CopyAsync();
        Assert.That(Describe(rig.Standbys[0]), Is.EqualTo(Describe(rig.Data)));
    }

    [Test]
    public async Task A_patch_that_does_not_fit_leaves_the_earlier_copy()
    {
        using var rig = await CopiedAsync("tmpfs", "tmpfs");
        var before = Describe(rig.Data);
        Shell(rig.Standbys[0], "fallocate -l 365M ../../../ballast");
        Shell(rig.Data, "head -c 30M /dev/urandom >>large");
        Assert.That(await FaultAsync(() => rig.CopyAsync()), Is.EqualTo(CopyFault.NoRoom));
        Assert.That(rig.Standbys.Select(Describe), Is.EqualTo([before]));
    }

    [TestCase("/../outside/file", "")]
    [TestCase("/link/file", "")]
    [TestCase("/link/new", "")]
    [TestCase("/link", "")]
    [TestCase("relative", "")]
    [TestCase("/.", "")]
    [TestCase("/new", "/link/file")]
    [TestCase("/new", "/../outside/file")]
    public void An_entry_that_leads_out_of_the_folder_is_refused(string path, string sameAs)
    {
        using var rig = new PatchRig("tmpfs", "tmpfs");
        Shell(rig.Data, "mkdir ../outside; echo kept >../outside/file; ln -s \"$PWD/../outside\" link");
        var before = Describe(rig.Data + "/../outside");
        using var writer = new TreeWriter(rig.Data);
        var entry = new PatchEntry { Path = ByteString.CopyFromUtf8(path), Mode = 0x81FF, SameAs = ByteString.CopyFromUtf8(sameAs) };
        Assert.Throws<CopyException>(() => writer.Apply([new PatchMessage { Entry = entry }], default));
        Assert.That(Describe(rig.Data + "/../outside"), Is.EqualTo(before));
    }

    private static ulong InodeOf(string path) => FileListing.StatusOf(path)!.Value.Id.Inode;

    private static async Task<CopyFault> FaultAsync(Func<Task> copy) => (await Assert.ThrowsAsync<CopyException>(() => copy()))!.Fault;

    private static string Change(PatchRig rig, Random random)
    {
        string Any(string[] choices) => choices[random.Next(choices.Length)];
        var script = string.Join('\n', Enumerable.Range(0, random.Next(1, 12))
            .Select(_ => $"p={Any(s_paths)} q={Any(s_paths)} n={random.Next(1_400_000)}; {Any(s_changes)}"));
        Shell(rig.Data, $"set +e; exec 2>/dev/null; plain() {{ [ ! -L $1 ] && [ ! -p $1 ]; }}\n{script}\ntrue");
        return script;
    }

    private static async Task<PatchRig> CopiedAsync(string source, string target)
    {
        if (source == "xfs" || target == "xfs")
        {
            Shell(TestContext.CurrentContext.TestDirectory, "\"$(git rev-parse --show-toplevel)/scripts/install-packages.sh\" xfsprogs");
        }

        var rig = new PatchRig(source, target);
        try
        {
            Shell(rig.Data, Tree);
            await SettleAsync();
            await rig.CopyAsync(TransferMethod.Rsync);
            return rig;
        }
        catch
        {
            rig.Dispose();
            throw;
        }
    }
}
