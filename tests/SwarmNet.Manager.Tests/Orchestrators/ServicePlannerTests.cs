using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;
using Duration = Google.Protobuf.WellKnownTypes.Duration;

namespace SwarmNet.Manager.Tests.Orchestrators;

public sealed class ServicePlannerTests
{
    [Test]
    public async Task Leaving_settled_slots_out_changes_no_plan([Range(0, 5)] int run)
    {
        var seed = TestSeed.Next();
        await using var cluster = new SimCluster(seed);
        var (planner, reconciler, shortened) = (new ServicePlanner(() => "new"), new ServiceReconciler(), 0);
        using var changes = cluster.Store.Watch(change => reconciler.Wants(change));
        cluster.AfterStep = Compare;
        for (var i = 0; i < 8; i++)
        {
            cluster.AddNode().Speed = 0.5;
        }

        string[] services = [cluster.AddService(Specs.Replicated("web", 12)), cluster.AddService(Specs.Global("agent"))];
        for (var round = 0; round < 50; round++)
        {
            Disturb(cluster, services[cluster.Random.Next(2)], run % 2 == 0);
            Compare();
            cluster.Advance(TimeSpan.FromMilliseconds(cluster.Random.Next(100, 5000)));
            Compare();
        }

        Assert.That(shortened, Is.Positive);

        void Compare()
        {
            Tell(planner, changes, cluster.View);
            foreach (var service in cluster.View.Services.All)
            {
                var whole = new ServicePlan(cluster.View, service.Id, () => "new");
                ServiceReconciler.PlanService(cluster.View, service.Id, whole, cluster.Now);
                var plan = planner.Plan(cluster.View, service.Id, cluster.Now);
                shortened += plan.Settled is { InUpdate: > 0 } ? 1 : 0;
                Assert.That(Describe(plan), Is.EqualTo(Describe(whole)), () => $"seed {seed}{Environment.NewLine}{cluster.Dump()}");
            }
        }
    }

    [Test]
    public async Task A_look_at_an_update_allocates_no_more_for_ten_times_the_tasks([Values] bool isGlobal)
    {
        Assert.That(await BytesOfLookAsync(1000), Is.LessThan(await BytesOfLookAsync(100) * 1.5));

        async Task<long> BytesOfLookAsync(int tasks)
        {
            await using var cluster = new SimCluster(1, subnetSize: 16);
            cluster.AddNodes(isGlobal ? tasks : 10);
            var id = cluster.AddService(isGlobal ? Specs.Global("web") : Specs.Replicated("web", (ulong)tasks));
            cluster.AdvanceUntil(() => cluster.Running(id).Count() == tasks, TimeSpan.FromMinutes(1), "all run");
            cluster.UpdateService(id, spec => (spec.Task.Container.Image, spec.Update) = ("new", new UpdateConfig { Parallelism = 5 }));
            cluster.Advance(TimeSpan.FromSeconds(2));
            var planner = new ServicePlanner(() => "new");
            planner.Plan(cluster.View, id, cluster.Now);
            return Allocated(() => planner.Plan(cluster.View, id, cluster.Now));
        }
    }

    [Test]
    public async Task Only_a_wide_update_gathers_reports_between_its_looks([Values(5, 100)] int parallelism)
    {
        await using var cluster = new SimCluster(1, subnetSize: 16);
        cluster.AddNodes(10);
        var id = cluster.AddService(Specs.Replicated("web", 300));
        cluster.AdvanceUntil(() => cluster.Running(id).Count() == 300, TimeSpan.FromMinutes(1), "all run");
        cluster.UpdateService(id, spec => (spec.Task.Container.Image, spec.Update) = ("new", new() { Parallelism = (ulong)parallelism }));
        cluster.Advance(TimeSpan.FromMilliseconds(10));

        var (reconciler, now, task) = (new ServiceReconciler(), cluster.Now, cluster.Running(id).First());
        reconciler.Reset(cluster.View, now);
        var waits = Enumerable.Range(0, 2).Select(_ =>
        {
            reconciler.Plan(cluster.View, now);
            reconciler.Observe(new StoreEvent(StoreEventKind.Removed, task, null), now);
            return reconciler.Due - now;
        }).ToList();
        Assert.That(waits[1], parallelism == 5 ? Is.EqualTo(TimeSpan.Zero) : Is.InRange(TimeSpan.FromTicks(1), TimeSpan.FromSeconds(0.25)));

        cluster.AdvanceUntil(
            () => cluster.View.Services.Get(id)!.UpdateStatus.State == UpdateStatus.Types.UpdateState.UpdateCompleted,
            TimeSpan.FromMinutes(10),
            "the update completes");
        Assert.That(cluster.Running(id).Count(one => one.Spec.Container.Image == "new"), Is.EqualTo(300));
    }

    [Test]
    public void A_revision_is_made_canonical_once_for_all_of_its_tasks()
    {
        var service = new Service { Spec = Specs.Replicated("web", 1), SpecVersion = new() { Index = 2 } };
        var old = new TaskSpec { Container = new() { Image = "old" } };
        var tasks = Enumerable.Range(0, 1000).Select(_ => new SwarmTask { Spec = old, SpecVersion = new(), Status = new() }).ToList();
        var (revisions, dirty) = (new Revisions(), 0);
        var first = Allocated(() => revisions.IsDirty(service, tasks[0], null));
        Assert.That(Allocated(() => dirty = tasks.Count(task => revisions.IsDirty(service, task, null))), Is.LessThan(first));
        Assert.That(dirty, Is.EqualTo(1000));
    }

    [Test]
    public async Task The_history_limit_is_applied_while_tasks_never_stop_changing()
    {
        await using var cluster = new SimCluster(1);
        var node = cluster.AddNode();
        var spec = Specs.Replicated("crash", 1);
        spec.Task.Restart = new RestartPolicy { Condition = RestartPolicy.Types.Condition.RestartOnAny, Delay = new Duration() };
        var id = cluster.AddService(spec);
        for (var i = 0; i < 200; i++)
        {
            foreach (var task in cluster.View.TasksOfNode(node.Id).Where(task => !task.IsFinished()))
            {
                node.Report(task, TaskState.Failed, "task: non-zero exit (1)");
            }

            cluster.Advance(TimeSpan.FromMilliseconds(100));
            Assert.That(cluster.View.TasksOfService(id), Has.Count.AtMost(5 + 4));
        }

        Assert.That(cluster.View.TasksOfService(id).Max(Slot.Generation), Is.GreaterThan(100));
    }

    private static long Allocated(Action action)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        action();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    private static string Describe(ServicePlan plan) =>
        string.Join('\n', [.. plan.Tasks.Select(task => task.ToString()).Order(), $"{plan.Service}", $"{plan.LookAgainAt:O}"]);

    private static void Tell(ServicePlanner planner, StoreWatcher changes, StoreView view)
    {
        while (changes.Events.TryRead(out var change))
        {
            if (change.Subject is SwarmTask task)
            {
                planner.TaskChanged(task);
            }
            else if (change.Subject is Node node)
            {
                planner.NodeChanged(view, node.Id);
            }
        }
    }

    private static void Disturb(SimCluster cluster, string serviceId, bool mayStop)
    {
        var random = cluster.Random;
        var node = cluster.Nodes[random.Next(cluster.Nodes.Count)];
        switch (random.Next(10))
        {
            case 0 or 1:
                cluster.UpdateService(serviceId, spec =>
                {
                    spec.Task.Container.Image = $"busybox:{random.Next(3)}";
                    spec.Task.Placement = random.Next(4) == 0 ? new Placement { Constraints = { $"node.id!={node.Id}" } } : null;
                    spec.Update = new UpdateConfig
                    {
                        Parallelism = (ulong)random.Next(4),
                        Order = (UpdateConfig.Types.UpdateOrder)random.Next(2),
                        Delay = new Duration { Seconds = random.Next(3) },
                        FailureAction = mayStop
                            ? (UpdateConfig.Types.FailureAction)random.Next(3)
                            : UpdateConfig.Types.FailureAction.Continue,
                        MaxFailureRatio = random.Next(3) / 10f,
                    };
                });
                break;
            case 2:
                cluster.UpdateService(serviceId, spec => spec.Replicated?.Replicas = (ulong)random.Next(8, 16));
                break;
            case 3:
                node.Kill();
                break;
            case 4 or 5:
                node.Return(rebooted: random.Next(2) == 0);
                break;
            case 6:
                cluster.UpdateNode(node.Id, stored => stored.Spec.Availability = (NodeAvailability)(random.Next(5) % 3));
                break;
            default:
                foreach (var task in cluster.View.TasksOfNode(node.Id).Where(task => task.Status.State == TaskState.Running && node.IsUp))
                {
                    node.Report(task, TaskState.Failed, "task: non-zero exit (137)");
                }

                break;
        }
    }
}
