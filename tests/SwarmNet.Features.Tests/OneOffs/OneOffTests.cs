using SwarmNet.Features.OneOffs;
using SwarmNet.Features.Tests.Policy;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Tests;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.OneOffs;

internal sealed class OneOffTests : PolicyFixture
{
    [TestCase("shop", "5432/tcp=shop_web,5432/tcp=job")]
    [TestCase("blog", "5432/tcp=shop_web")]
    public async Task Servers_accept_a_one_off_as_they_accept_its_service_but_not_one_of_another_stack(string stack, string clients)
    {
        await ServeAsync("shop_web", 0, (Stack, "shop"));
        await ServeAsync("shop_db", 2, (Stack, "shop"), (Accept, "5432/tcp=web"));
        await StartAsync(stack);
        Assert.That(AssignedTo("n1").Services["shop_db"].AcceptFrom, Is.EqualTo(clients));
    }

    [Test]
    public async Task A_full_list_of_clients_stays_as_it_is()
    {
        await ServeAsync("shop_web", 0, (Stack, "shop"));
        await ServeAsync("shop_db", 2, (Stack, "shop"), (Accept, string.Join(',', Enumerable.Range(1, 256).Select(port => $"{port}=web"))));
        var before = AssignedTo("n1").Services["shop_db"].AcceptFrom;
        await StartAsync("shop");
        Assert.That(AssignedTo("n1").Services["shop_db"].AcceptFrom, Is.EqualTo(before));
    }

    [TestCase(false, 0.9, 1.1)]
    [TestCase(true, 0, 0.01)]
    public async Task One_that_was_left_behind_is_removed_after_its_end_and_never_while_it_runs(bool removes, double early, double late)
    {
        var mayEnd = false;
        Swarm.Nodes.ForEach(node => node.TryEnter = (_, state) => mayEnd || state != TaskState.Complete);
        await StartAsync("shop", removes);
        Pass(5);
        Assert.That(PlanAfter(1.5), Is.Null, "while it runs");
        mayEnd = true;
        Pass(3);
        Assert.That(PlanAfter(early), Is.Null, "soon after its end");
        Swarm.Commit(PlanAfter(late)!.Apply);
        Assert.That(Named("job"), Is.Null);

        WriteBatch? PlanAfter(double hours)
        {
            var reaper = new OneOffReaper();
            reaper.Reset(Swarm.View, Swarm.Now);
            return reaper.Plan(Swarm.View, Swarm.Now.AddHours(hours));
        }
    }

    private Task StartAsync(string stack, bool removes = false) => CreateAsync(Specs.Job("job", 1, 1), spec =>
    {
        spec.Annotations.Labels[Stack] = stack;
        spec.Annotations.Labels["swarmnet.one-off-of"] = "shop_web";
        if (removes)
        {
            spec.Annotations.Labels["swarmnet.one-off-remove"] = "ended";
        }
    });
}
