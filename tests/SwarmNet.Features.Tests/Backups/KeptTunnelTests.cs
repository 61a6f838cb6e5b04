using SwarmNet.Grammar.Labels;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Backups;

/// <summary>The service app has had the tunnel of vpn, and then loses all its tasks.</summary>
internal sealed class KeptTunnelTests : RestoreFixture
{
    private string _network = "";

    [SetUp]
    public void HaveTunnel()
    {
        var closed = new NetworkSpec { Annotations = new() { Name = "closed" }, Internal = true };
        _network = World.Control.CreateNetworkAsync(closed, default).GetAwaiter().GetResult().Id;
        Up(Owner("vpn"), Joining("app"));
        Assert.That(NeedsTunnel("shop_app"), Is.False);
        World.Cluster.Commit(transaction =>
        {
            var task = Tasks("shop_app").Single().Clone();
            task.Status.Listeners = new() { HasTunnel = true };
            transaction.Update(task);
        });
        World.Pass(1);
    }

    [Test]
    public void It_is_needed_after_scaling_to_0_and_an_election()
    {
        Update("shop_app", spec => spec.Replicated.Replicas = 0);
        World.Cluster.Elect();
        Assert.That(World.View.TasksOfService(Shop.Find("shop_app")!.Id), Is.Empty);
        Update("shop_app", spec => spec.Replicated.Replicas = 1);

        Assert.That(NeedsTunnel("shop_app"), Is.True);
    }

    [Test]
    public void It_is_needed_when_the_services_are_created_again([Values] bool mayMakeTunnel)
    {
        Up([Owner("vpn"), Joining("app", mayMakeTunnel: mayMakeTunnel)], recreated: ["shop_vpn", "shop_app"]);

        Assert.That(NeedsTunnel("shop_app"), Is.True);
    }

    [Test]
    public void It_outlasts_its_service_for_those_that_join_the_same_owner_and_cannot_make_it()
    {
        World.Cluster.RemoveService(Shop.Find("shop_app")!.Id);
        World.Pass(15);
        Up(Joining("job"), Joining("maker", mayMakeTunnel: true), Owner("other"), Joining("apart", "shop_other"));

        Assert.That((NeedsTunnel("shop_job"), NeedsTunnel("shop_maker"), NeedsTunnel("shop_apart")), Is.EqualTo((true, false, false)));
    }

    [Test]
    public void Down_ends_it()
    {
        Down();
        Up(Owner("vpn"), Joining("app"));

        Assert.That(NeedsTunnel("shop_app"), Is.False);
    }

    [Test]
    public void A_restore_keeps_it_although_the_archive_does_not_tell()
    {
        var archive = BackUp();
        Restore(archive with { Stack = archive.Stack with { Tunnels = [] } });

        Assert.That(NeedsTunnel("shop_app"), Is.True);
    }

    [Test]
    public void An_archive_brings_it_back_after_down()
    {
        var archive = BackUp();
        Down();
        Restore(archive);

        Assert.That(NeedsTunnel("shop_app"), Is.True);
    }

    [Test]
    public void A_staging_copy_gets_it()
    {
        Restore(BackUp(), stack: "copy");
        Update("copy_app", spec => spec.Annotations.Labels.Remove(KnownLabels.Stopped.Name));

        Assert.That(NeedsTunnel("copy_app"), Is.True);
    }

    private static ServiceSpec Owner(string key) => Spec(key, spec => spec.Task.Container.Labels[KnownLabels.SharesNetwork.Name] = "true");

    private ServiceSpec Joining(string key, string owner = "shop_vpn", bool mayMakeTunnel = false) => Spec(key, spec =>
    {
        spec.Task.Container.Labels[KnownLabels.NetworkOf.Name] = owner;
        spec.Task.Container.CapabilityAdd.Add(mayMakeTunnel ? "NET_ADMIN" : "CHOWN");
        spec.Task.Networks.Add(new NetworkAttachmentConfig { Target = _network });
    });

    private bool NeedsTunnel(string name) => Tasks(name).Single().Lineage.NeedsTunnel;
}
