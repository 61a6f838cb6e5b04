using SwarmNet.EngineApi;
using SwarmNet.Features.Tests.Volumes;
using SwarmNet.Features.Volumes;
using SwarmNet.Features.Volumes.Patches;
using SwarmNet.Features.Volumes.Standbys;

namespace SwarmNet.Features.Tests.Backups;

[Category("Kernel")]
public sealed class HeldSnapshotTests
{
    [Test]
    public async Task A_held_snapshot_shows_its_instant_until_the_node_needs_its_room()
    {
        using var rig = new PatchRig("tmpfs", "tmpfs");
        var snapshots = new VolumeSnapshots(rig.Source, TimeProvider.System);
        var request = new SnapshotRequest([("data", "")], new(TimeSpan.Zero, TimeSpan.FromMinutes(1), null), "id", SnapshotPurpose.Backup);
        using var export = new MemoryStream();
        PatchRig.Shell(rig.Data, "echo monday >row");
        var hold = new SnapshotHold(async _ =>
        {
            PatchRig.Shell(rig.Data, "echo tuesday >row");
            await ExportAsync();
            Assert.That(VolumeSnapshots.TryRemove(rig.Source, "data"), Is.False);
            Assert.That(ExportAsync, Throws.TypeOf<ApiException>().With.Message.Contain("nearly full"));
        });
        await snapshots.TakeAsync(request, hold, default);
        Assert.That(System.Text.Encoding.ASCII.GetString(export.ToArray()), Does.Contain("monday").And.Not.Contain("tuesday"));
        Assert.That(rig.Snapshot, Does.Not.Exist);

        Task ExportAsync() => snapshots.ExportAsync("data", "id", () => Task.FromResult<Stream>(export), default);
    }

    [Test]
    public async Task A_container_that_starts_during_the_freeze_only_delays_it()
    {
        using var rig = new PatchRig("tmpfs", "tmpfs");
        var snapshots = new VolumeSnapshots(rig.Source, TimeProvider.System);
        var request = new SnapshotRequest([("data", "")], new(TimeSpan.Zero, TimeSpan.FromMinutes(1), null), "id", SnapshotPurpose.Backup);
        PatchRig.Shell(rig.Data, "echo monday >row");

        var taking = Task.Run(() => snapshots.TakeAsync(request, default));
        SpinWait.SpinUntil(() => snapshots.FilesOf("data") > 0 || taking.IsCompleted);
        for (var starts = 0; starts < 100; starts++)
        {
            rig.Source.Users.Hold("job", ["data"], isTask: true);
            Thread.Sleep(1);
        }

        await taking;
        Assert.That(File.ReadAllText(Path.Combine(rig.Snapshot, "row")), Is.EqualTo("monday\n"));
    }

    [Test]
    public async Task A_hold_ends_ten_minutes_after_its_last_renewal()
    {
        var time = new Manager.Dispatcher.ManualTime();
        var hold = new SnapshotHold(_ => Task.CompletedTask) { LeaseTime = time };
        var keeping = hold.KeepAsync(null!);
        time.Advance(TimeSpan.FromMinutes(9));
        hold.Renew();
        time.Advance(TimeSpan.FromMinutes(9));
        Assert.That(hold.Reason, Is.Null);

        time.Advance(TimeSpan.FromMinutes(2));
        await keeping;

        Assert.That(hold.Reason, Is.EqualTo("the backup has fallen silent"));
    }

    [Test]
    public void Only_what_has_changed_since_a_pass_is_pending()
    {
        using var rig = new PatchRig("ext4", "tmpfs");
        PatchRig.Shell(rig.Data, "truncate -s 8M old");
        var mirror = new VolumeMirror(rig.Data, Directory.CreateDirectory(rig.Snapshot).FullName, margin: TimeSpan.Zero);
        mirror.Prepare();
        mirror.CatchUp(default);
        PatchRig.Shell(rig.Data, "truncate -s 1M new");
        Assert.That(mirror.PendingBytes(), Is.InRange(1 << 20, 2 << 20));
    }
}
