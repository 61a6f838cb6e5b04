using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Tests.Orchestrators;

public sealed class StopGracePeriodTests
{
    [Test]
    public async Task No_successor_starts_while_a_task_may_use_its_grace_period(
        [Values("update", "drain", "scale", "global", "constraint")] string cause)
    {
        await using var cluster = new SimCluster(1);
        cluster.AddNodes(1);
        var spec = Specs.Replicated("db", 1);
        spec.Task.Container.StopGracePeriod = new() { Seconds = 120 };
        spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.MountType.Bind, Source = "/shared", Target = "/data" });
        spec.Task.Placement = new() { Constraints = { "node.labels.old != yes" } };
        if (cause == "global")
        {
            spec.Global = new();
        }

        var id = cluster.AddService(spec);
        cluster.Advance(TimeSpan.FromSeconds(2));
        var (old, node) = (cluster.Running(id).Single(), cluster.Nodes[0]);
        node.Speed = 0;
        if (cause != "global")
        {
            cluster.AddNodes(1);
        }

        Change(isUndone: false);
        cluster.Advance(TimeSpan.FromSeconds(1));
        Change(isUndone: cause is "scale" or "global");
        cluster.Advance(TimeSpan.FromSeconds(115));
        var successors = cluster.View.TasksOfService(id).Where(task => task.Id != old.Id).Select(task => task.DesiredState);
        Assert.That(successors, Is.Not.Empty.And.All.EqualTo(TaskState.Ready));

        node.Speed = 1;
        cluster.Advance(TimeSpan.FromSeconds(15));
        Assert.That(cluster.Running(id).Single().Id, Is.Not.EqualTo(old.Id));

        void Change(bool isUndone)
        {
            if (cause == "update" && cluster.View.Services.Get(id)!.Spec.Task.ForceUpdate == 0)
            {
                cluster.UpdateService(id, changed => changed.Task.ForceUpdate = 1);
            }
            else if (cause == "scale")
            {
                cluster.UpdateService(id, changed => changed.Replicated.Replicas = isUndone ? 1UL : 0);
            }
            else if (cause == "constraint")
            {
                cluster.UpdateNode(node.Id, stored => stored.Spec.Annotations = new() { Labels = { ["old"] = "yes" } });
            }
            else if (cause != "update")
            {
                cluster.UpdateNode(
                    node.Id, stored => stored.Spec.Availability = isUndone ? NodeAvailability.Active : NodeAvailability.Drain);
            }
        }
    }
}
