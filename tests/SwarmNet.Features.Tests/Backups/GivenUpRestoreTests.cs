using SwarmNet.EngineApi;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.StackBackups;
using SwarmNet.Features.Tests.Volumes.Simulation;
using SwarmNet.Grammar.Labels;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Backups;

/// <summary>A restore replaces shop_a and then shop_b, unless it is given up.</summary>
internal sealed class GivenUpRestoreTests : RestoreFixture
{
    private const string Mixed = "may be of two times, because a restore was given up (replaced: shop_a; not replaced: shop_b)";

    private SimArchive _archive = null!;

    [SetUp]
    public void BackUpShop()
    {
        UpAll();
        _archive = BackUp();
    }

    [Test]
    public void Nothing_starts_until_the_user_has_chosen_once()
    {
        GiveUpAt("shop_b");
        World.Cluster.Advance(TimeSpan.FromHours(2));
        World.Cluster.Elect();

        AssertRefused(UpAll);
        var outsider = SimSwarm.Service("other", "stay", "shop_b");
        AssertRefused(() => World.Control.CreateServiceAsync(outsider, default).GetAwaiter().GetResult());
        Assert.That(Trouble().Single(), Does.Contain(Mixed));
        Assert.That(new StackBackupsFeature().Examine(World.View, World.Cluster.Now).Single().ToString(), Does.Contain(Mixed));

        World.Write(transaction => GivenUpRestores.Accept(transaction, "shop"));
        UpAll();
        Down();
        UpAll();
        Assert.That(Trouble(), Is.Empty);
    }

    [Test]
    public void Stopped_services_are_no_way_around_the_choice()
    {
        GiveUpAt("shop_b");
        Up(Spec("a", spec => spec.Annotations.Labels[KnownLabels.Stopped.Name] = "true"));

        AssertRefused(() => Update("shop_a", spec => spec.Annotations.Labels.Remove(KnownLabels.Stopped.Name)));
        Assert.That(new Explainer(World.View, World.Cluster.Now).Of(Shop.Find("shop_a")!).Reasons[0].Text, Does.Contain(Mixed));
    }

    [Test]
    public void No_choice_is_needed_if_no_volume_was_replaced()
    {
        GiveUpAt("shop_a");

        Assert.That(Trouble(), Is.Empty);
        Assert.That(UpAll, Throws.Nothing);
    }

    [Test]
    public void A_volume_whose_node_has_not_answered_counts_as_replaced()
    {
        World.UnansweredVolume = "shop_a";
        GiveUpAt(null);

        Assert.That(UpAll, Throws.TypeOf<ApiException>().With.Message.Contains("perhaps replaced: shop_a"));
    }

    [Test]
    public void A_second_restore_that_replaces_nothing_does_not_hide_the_first([Values] bool takesOver)
    {
        World.RefusedVolume = "shop_b";
        Restore(_archive);
        if (!takesOver)
        {
            Down();
        }

        GiveUpAt("shop_a");

        AssertRefused(UpAll);
    }

    [Test]
    public void Only_a_restore_of_all_volumes_repairs_them()
    {
        GiveUpAt("shop_b");
        Restore(_archive, onlyVolume: "shop_a");
        AssertRefused(UpAll);

        Restore(_archive);

        Assert.That(Trouble(), Is.Empty);
        Assert.That(Tasks("shop_b").Single().Status.State, Is.EqualTo(TaskState.Running));
    }

    [Test]
    public void An_archive_of_that_state_needs_the_choice_again()
    {
        GiveUpAt("shop_b");
        var mixed = BackUp();
        Restore(_archive);
        Down();

        Restore(mixed);

        AssertRefused(UpAll);
    }

    [Test]
    public void New_volumes_of_the_same_names_need_no_choice()
    {
        GiveUpAt("shop_b");
        World.Hosts.FindAll(host => host.Disk.Has("shop_a")).ForEach(host => host.Disk.SetAside("shop_a"));
        World.Pass(15);

        World.Control.CreateServiceAsync(Spec("a"), default).GetAwaiter().GetResult();
        World.Pass(15);

        Assert.That(Trouble(), Is.Empty);
    }

    [Test]
    public void Why_knows_the_stack_by_its_name_though_it_has_no_service()
    {
        GiveUpAt("shop_b");
        var page = WhyLookup.Explain(World.View, new Explainer(World.View, World.Cluster.Now), "shop", "");
        Assert.That(page.Reasons.Select(reason => reason.Text), Has.One.Contains(Mixed));
    }

    private static void AssertRefused(Action start) =>
        Assert.That(start, Throws.TypeOf<ApiException>().With.Message.Contains(Mixed).And.Message.Contains("--accept-mixed-volumes"));

    private void UpAll() => Up(Spec("a"), Spec("b"));

    private List<string> Trouble() => [.. new Explainer(World.View, World.Cluster.Now).OfSwarm().Reasons.Select(reason => reason.Text)];

    private void GiveUpAt(string? volume)
    {
        World.RefusedVolume = volume;
        Restore(_archive);
        Down();
        new RestoreFinisher(World.Cluster.Store, World.AskAsync, RestoreRecord.Of(World.View, "shop")!).AbandonAsync(default)
            .GetAwaiter().GetResult();
        World.RefusedVolume = null;
    }
}
