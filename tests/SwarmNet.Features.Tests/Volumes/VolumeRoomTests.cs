using System.Reflection;
using SwarmNet.Engine.Containers;
using SwarmNet.Features.Volumes;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Features.Volumes.Room;
using SwarmNet.Protocol;
using static SwarmNet.Features.Tests.Volumes.PatchRig;
using static SwarmNet.Protocol.VolumeStamp.Types;

namespace SwarmNet.Features.Tests.Volumes;

/// <summary>The disks have 400 MiB, of which 20 MiB are the reserve.</summary>
[Category("Kernel")]
public sealed class VolumeRoomTests
{
    [TestCase(State.Superseded, "true", 375, true)]
    [TestCase(State.Superseded, "true", 300, false)]
    [TestCase(State.Superseded, "true", 390, false)]
    [TestCase(State.Superseded, "echo new >file", 375, false)]
    [TestCase(State.Released, "true", 375, false)]
    [TestCase(State.Current, "true", 375, false)]
    public void Only_the_unchanged_source_of_a_move_goes_and_only_if_that_helps(State state, string change, int mebibytes, bool isRemoved)
    {
        using var rig = new PatchRig("tmpfs", "tmpfs");
        var engine = DispatchProxy.Create<IContainerEngine, NoContainers>();
        Shell(rig.Data, "fallocate -l 10M large");
        var fingerprint = new VolumeDisk(rig.Source, engine).FingerprintOf("data");
        rig.Source.Stamps.Write("data", new VolumeStamp(rig.Stamp) { State = state, Fingerprint = fingerprint });
        Shell(rig.Data, change);

        var missing = new VolumeRoom(rig.Source, engine).Make(mebibytes << 20, [("data", rig.Stamp.Id)]);

        Assert.That(rig.Source.Find("data") is null, Is.EqualTo(isRemoved));
        Assert.That(missing == 0, Is.EqualTo(isRemoved || mebibytes == 300));
    }

    [Test]
    public async Task Snapshots_and_spares_are_counted_and_go_when_the_reserve_is_reached()
    {
        using var rig = new PatchRig("tmpfs", "tmpfs");
        Shell(rig.Data, "head -c 4M /dev/urandom >large");
        await rig.CopyAsync(TransferMethod.Rsync);
        Shell(rig.Data, "echo changed 1<>large");
        await rig.CopyAsync();
        rig.RemoveEarlierStandbys();

        foreach (var store in new[] { rig.Source, rig.Target })
        {
            await using var hidden = new HiddenCopies(store, TimeProvider.System);
            hidden.Look();
            Assert.That(HiddenCopies.BytesOf(store, store.List().Single().Name), Is.EqualTo(4 << 20));
            Shell(store.Folder, "mount -o remount,size=40M ..; fallocate -l 31M ../ballast");
            hidden.Look();
            Assert.That(HiddenCopies.BytesOf(store, store.List().Single().Name), Is.Zero);
        }

        Assert.That((await Assert.ThrowsAsync<CopyException>(() => rig.CopyAsync()))!.Fault, Is.EqualTo(CopyFault.NoRoom));
        Assert.That(rig.Standbys.Select(Describe), Is.EqualTo([Describe(rig.Data)]));
    }
}
