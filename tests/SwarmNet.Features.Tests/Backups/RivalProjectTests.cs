using SwarmNet.Features.ContainerNames;
using SwarmNet.Features.Identities;
using SwarmNet.Features.StackBackups;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Tests;
using SwarmNet.Protocol;
using static SwarmNet.Features.Tests.Backups.RivalProjects;

namespace SwarmNet.Features.Tests.Backups;

/// <summary>The cases of container names and fixed addresses that <see cref="OwnerHistory"/> does not generate.</summary>
internal sealed class RivalProjectTests : RestoreFixture
{
    private RivalProjects _projects = null!;

    [SetUp]
    public void CreateNetwork() => _projects = new(World);

    [Test]
    public void Only_the_later_project_is_warned()
    {
        _projects.Up(Db("shop"));
        _projects.Up(Db("blog"));

        Assert.That(Warnings("shop_db"), Is.Empty);
        Assert.That(Warnings("blog_db"), Has.One.Contains("postgres stays with shop_db").And.One.Contains("it belongs to shop_db"));
    }

    [Test]
    public void A_renamed_service_keeps_both_although_the_rival_is_older_now()
    {
        _projects.Up(Db("shop"));
        _projects.Up(Db("blog"));

        _projects.Up(WithAddress(WithName(_projects.Spec("shop", "store"))));

        Assert.That((_projects.Resolve(), _projects.AddressHolder()), Is.EqualTo(("shop_store", "shop_store")));
    }

    [Test]
    public void A_free_name_and_address_pass_with_an_up_that_changes_nothing()
    {
        var blog = Db("blog");
        _projects.Up(Db("shop"));
        _projects.Up(blog);
        _projects.Down("shop");
        Assert.That(_projects.Resolve(), Is.EqualTo("404"));

        _projects.Up(blog);

        Assert.That(_projects.Resolve(), Is.EqualTo("blog_db"));

        _projects.Up(Db("shop"));
        Assert.That(Warnings("shop_db"), Has.One.Contains("postgres stays with blog_db").And.One.Contains("it belongs to blog_db"));
    }

    [Test]
    public void A_name_that_an_earlier_leader_has_left_ambiguous_stays_so()
    {
        _projects.Up(Db("shop"));
        DeployAsEarlierLeader(Db("blog"));
        var archive = BackUp();

        _projects.Up(Db("blog"));
        _projects.Restore("shop", archive);

        Assert.That(_projects.Resolve(), Is.EqualTo("400"));
        Assert.That(Warnings("shop_db"), Has.One.Contains("ambiguous, because blog_db has it too"));
    }

    [Test]
    public void An_address_that_an_earlier_leader_has_left_contested_belongs_to_its_user([Values] bool isRivalOlder)
    {
        if (isRivalOlder)
        {
            _projects.Up(_projects.Spec("blog", "db"));
        }

        _projects.Up(Db("shop"));
        var archive = BackUp();
        DeployAsEarlierLeader(Db("blog"));
        _projects.SetStopped("shop_db", true);

        _projects.Up(Db("blog"));
        Assert.That(_projects.AddressHolder(), Is.Null);

        _projects.Restore("shop", archive);
        Assert.That(_projects.AddressHolder(), Is.EqualTo("shop_db"));
    }

    [Test]
    public async Task Archives_bring_the_name_to_its_owner_in_any_order()
    {
        _projects.Up(Db("shop"));
        _projects.Up(Db("blog"));
        await using var other = new BackupWorld(seed: 2, (_, _) => { });
        var restored = new RivalProjects(other);

        restored.Restore("blog", new BackupClient(World, "blog").BackUp(stops: false));
        restored.Restore("staging", BackUp());
        restored.Up(WithName(restored.Spec("staging", "db")));
        Assert.That(restored.Resolve(), Is.EqualTo("404"));

        restored.Restore("shop", BackUp());
        Assert.That(restored.Resolve(), Is.EqualTo("shop_db"));
    }

    [Test]
    public void A_name_that_was_tried_on_the_staging_copy_first_goes_to_the_original()
    {
        _projects.Up(_projects.Spec("shop", "db"));
        _projects.Restore("staging", BackUp());
        _projects.Up(Db("staging"));
        Assert.That(_projects.Resolve(), Is.EqualTo("staging_db"));

        _projects.Up(Db("shop"));
        Assert.That(_projects.Resolve(), Is.EqualTo("shop_db"));

        _projects.Down("shop");
        Assert.That(_projects.Resolve(), Is.EqualTo("404"));
    }

    [Test]
    public void A_name_that_Compose_would_generate_has_a_first_holder_too([Values] bool isStatedFirst)
    {
        List<ServiceSpec> specs = [_projects.Spec("shop", "db"), _projects.Spec("blog", "db")];
        specs[1].Annotations.Labels[KnownLabels.ContainerName.Name] = "shop-db-1";

        _projects.Up(specs[isStatedFirst ? 1 : 0]);
        _projects.Up(specs[isStatedFirst ? 0 : 1]);

        var holder = NameOwners.Holders(World.View, "shop-db-1").Single();
        Assert.That(holder.Spec.Annotations.Name, Is.EqualTo(isStatedFirst ? "blog_db" : "shop_db"));
    }

    [Test]
    public void Neither_a_full_network_nor_a_standalone_container_takes_a_stopped_services_address()
    {
        _projects.Up(Db("shop"));
        _projects.SetStopped("shop_db", true);
        var attached = new SwarmTask { Id = "attached", DesiredState = TaskState.Running, Status = new() };
        attached.Spec = new() { Attachment = new() };
        attached.Spec.Networks.Add(new NetworkAttachmentConfig { Target = _projects.NetworkId, Addresses = { Address } });

        World.Cluster.Commit(transaction => transaction.Create(attached));
        World.Cluster.AddService(Specs.Replicated("crowd", 64, _projects.NetworkId));
        World.Pass(2);

        Assert.That(World.View.Tasks.Get("attached")!.Status.Err, Does.Contain("a service has fixed it"));
        Assert.That(World.View.Tasks.All.Select(task => task.Status.Err), Has.Some.Contains("no free address"));
        Assert.That(_projects.AddressHolder(), Is.Null);
    }

    [Test]
    public async Task That_a_service_has_finished_outlasts_its_node([Values("drain", "constraint", "removal")] string step)
    {
        var seed = _projects.Spec("shop", "seed");
        seed.Task.Restart = new() { Condition = RestartPolicy.Types.Condition.RestartOnNone };
        seed.Task.Placement = new() { Constraints = { "node.labels.fit!=no" } };
        _projects.Up(seed);
        var task = Tasks("shop_seed").Single();
        World.Cluster.KeepHistory(0);
        World.Cluster.Nodes.Single(node => node.Id == task.NodeId).Report(task, TaskState.Complete);

        World.Cluster.UpdateNode(task.NodeId, node =>
        {
            node.Spec.Availability = step == "drain" ? NodeAvailability.Drain : NodeAvailability.Active;
            node.Spec.Annotations.Labels["fit"] = step == "constraint" ? "no" : "yes";
        });
        if (step == "removal")
        {
            await World.Control.RemoveNodeAsync(task.NodeId, force: true, default);
        }

        World.Cluster.Elect();
        World.Pass(15);

        Assert.That(FinishedServices.Of(Shop), Is.EqualTo(["shop_seed"]));
        Assert.That(World.View.Tasks.All.Select(one => one.Id), Is.EqualTo([task.Id]));
    }

    private ServiceSpec Db(string stack) => WithAddress(WithName(_projects.Spec(stack, "db")));

    private List<string> Warnings(string name)
    {
        var service = World.View.Services.FindByName(name)!;
        return [.. new ContainerNamesFeature().WarnOfPlan(World.View, service), .. IdentityWarnings.Of(World.View, service.Spec)];
    }

    /// <summary>Such a leader marks no service.</summary>
    private void DeployAsEarlierLeader(ServiceSpec spec)
    {
        if (World.View.Services.FindByName(spec.Annotations.Name) is { } stored)
        {
            World.Cluster.UpdateService(stored.Id, own => own.Task = spec.Task);
        }
        else
        {
            World.Cluster.AddService(spec);
        }

        World.Cluster.Elect();
        _projects.Settle();
    }
}
