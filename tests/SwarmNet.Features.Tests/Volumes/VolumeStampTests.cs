using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Engine;
using SwarmNet.Engine.Tests;
using SwarmNet.Engine.Volumes;
using SwarmNet.Features.Volumes;
using static SwarmNet.Protocol.VolumeStamp.Types;

namespace SwarmNet.Features.Tests.Volumes;

/// <summary>Stamps in a real folder.</summary>
[TestFixture]
public sealed class VolumeStampTests
{
    private static readonly Dictionary<string, string> s_none = [];

    [Test]
    public void A_damaged_stamp_is_kept_and_forbids_mounting_and_pruning([Values("", "not a stamp")] string contents)
    {
        using var folder = new TemporaryFolder();
        var store = new VolumeStore(folder["volumes"], TimeProvider.System, NullLogger.Instance);
        store.Create("data", s_none, s_none);
        File.WriteAllText(folder["volumes/data/stamp.pb"], contents);
        Assert.That(
            () => store.Users.Hold(this, ["data"], isTask: false), Throws.TypeOf<ContainerException>().With.Message.Contains("unreadable"));
        Assert.That((store.IsProtected("data"), File.ReadAllText(folder["volumes/data/stamp.pb"])), Is.EqualTo((true, contents)));
    }

    [TestCase("data", State.Released, false, false, Description = "It has the writes that a failover has lost.")]
    [TestCase("data", State.Superseded, false, false, Description = "The move's target may be lost.")]
    [TestCase("data.replaced-1", State.Released, false, false)]
    [TestCase("data.replaced-1", State.Superseded, true, false)]
    [TestCase("data.replaced-1", State.Superseded, false, true)]
    public void A_prune_keeps_a_copy_that_may_be_the_only_one(string name, State state, bool isChanged, bool mayPrune) =>
        Assert.That(StampRules.MayPrune(name, new(Stamps.First("data").In(state)) { IsChanged = isChanged }), Is.EqualTo(mayPrune));

    [Test]
    public void An_old_copy_can_be_mounted_once_it_is_set_aside_and_shows_any_write()
    {
        using var folder = new TemporaryFolder();
        var store = new VolumeStore(folder["volumes"], TimeProvider.System, NullLogger.Instance);
        var disk = new VolumeDisk(store, null!);
        File.WriteAllText(Path.Combine(store.Create("data", s_none, s_none).Path, "row"), "one");
        var stamp = Stamps.First("data").In(State.Superseded);
        VolumeOrders.Apply(disk, new() { Volume = "data", Stamp = stamp });
        Assert.That(() => store.Stamps.CheckMountable("data", isTask: false), Throws.TypeOf<ContainerException>()
            .With.Message.Contains("`swarm volume rm --node NODE data`"), "only with --node does it spare the current copy");

        disk.SetAside("data");
        var aside = store.List().Single();
        store.Stamps.CheckMountable(aside.Name, isTask: false);
        Assert.That(VolumeOrders.Verify(disk, aside.Name), Is.True);
        File.AppendAllText(Path.Combine(aside.Path, "row"), "two");
        Assert.That((VolumeOrders.Verify(disk, aside.Name), store.Stamps.Of(aside.Name)!.IsChanged), Is.EqualTo((false, true)));
    }
}
