using SwarmNet.Features.Planning;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Planning;

/// <summary>Two nodes of four processors each; a task reserves two.</summary>
[TestFixture]
public sealed class SwarmDraftTests
{
    private static readonly Dictionary<string, Action<ServiceSpec>> Changes = new()
    {
        ["label"] = spec => spec.Annotations.Labels["a"] = "b",
        ["image"] = spec => spec.Task.Container.Image = "busybox:2",
        ["up"] = spec => spec.Replicated.Replicas = 6,
        ["down"] = spec => spec.Replicated.Replicas = 2,
        ["pin"] = spec => spec.Task.Placement = new Placement { Constraints = { "node.hostname==n1" } },
        ["grow"] = spec => spec.Task.Resources.Reservations.NanoCpus = 5_000_000_000,
        ["port"] = spec => spec.Publish(Specs.Port(80, 80, PublishMode.Host)),
        ["at-once"] = spec => spec.Update.Parallelism = 0,
        ["start-first"] = spec => spec.Update.Order = UpdateConfig.Types.UpdateOrder.StartFirst,
    };

    [TestCase("replicated", "label", 0)]
    [TestCase("replicated", "image", 0)]
    [TestCase("replicated", "up", 2)]
    [TestCase("replicated", "down image", 0)]
    [TestCase("replicated", "down pin", 0)]
    [TestCase("replicated", "pin at-once", 2)]
    [TestCase("replicated", "port at-once", 2)]
    [TestCase("replicated", "grow", 1)]
    [TestCase("replicated", "image start-first", 1)]
    [TestCase("replicated", "down image start-first", 0)]
    [TestCase("global", "pin image", 0)]
    [TestCase("global", "grow at-once", 2)]
    [TestCase("job", "label", 0)]
    public async Task The_forecast_is_what_applying_then_does(string mode, string changes, int unplaced)
    {
        await using var cluster = new SimCluster(1);
        cluster.AddNode("n1");
        cluster.AddNode("n2");
        var spec = mode switch { "global" => Specs.Global("web"), "job" => Specs.Job("web", 2, 5), _ => Specs.Replicated("web", 4, cluster.AddNetwork("back")) };
        spec.Task.Resources = new ResourceRequirements { Reservations = new Resources { NanoCpus = 2_000_000_000 } };
        spec.Update = mode == "job" ? null : new UpdateConfig { Parallelism = 1 };
        var id = cluster.AddService(spec.Clone());
        cluster.Advance(TimeSpan.FromSeconds(10));
        Array.ForEach(changes.Split(' '), change => Changes[change](spec));
        var (before, snapshot) = (cluster.View, cluster.View.ToSnapshot().Clone());
        var running = cluster.Running(id).Select(Name).ToList();
        var version = before.Services.Get(id)!.Meta.Version.Index;

        await using var draft = new SwarmDraft(cluster.Store);
        await draft.Control.UpdateServiceAsync(id, version, spec, RollbackMode.None, default);
        var forecast = (await draft.ForecastAsync([id], default))[id];
        Assert.That(cluster.View.ToSnapshot(), Is.EqualTo(snapshot));

        await new ControlApi(cluster.Store).UpdateServiceAsync(id, version, spec, RollbackMode.None, default);
        cluster.Advance(TimeSpan.FromMinutes(1));
        var wanted = cluster.View.TasksOfService(id).Where(task => task.DesiredState <= TaskState.Complete).ToList();
        var made = wanted.Where(task => before.Tasks.Get(task.Id) is null).Select(Name).ToList();
        var waiting = wanted.FindAll(task => task.Status.State < TaskState.Assigned);
        Assert.That(forecast.Start, Is.EqualTo(made.Except(running).Count()));
        Assert.That(forecast.Stop, Is.EquivalentTo(running.Except(wanted.Select(Name))));

        // A slot of a stop-first update keeps its old task instead of getting a pending one.
        var left = unplaced == 1 ? 3 : 0;
        var service = cluster.View.Services.Get(id)!;
        var kept = service.UpdateStatus?.UnplacedSince is null || waiting.Count > 0 ? [] : wanted
            .Where(task => DirtyCheck.IsDirty(service, task, cluster.View.Nodes.Get(task.NodeId)))
            .Select(Name).Order().SkipLast(left).ToList();
        Assert.That(forecast.Unplaced, Is.EqualTo(waiting.Count + kept.Count).And.EqualTo(unplaced));
        var reason = kept.Count > 0 ? service.UpdateStatus!.Message : waiting.FirstOrDefault()?.Status.Err ?? "";
        var rule = forecast.Reason.Split(" on ")[0].Split('(')[^1];
        Assert.That(reason, kept.Count > 0 ? Does.Contain(rule) : Is.EqualTo(forecast.Reason));
        Assert.That(forecast.Replace.SkipLast(left), Is.EquivalentTo(made.Intersect(running).Concat(kept)));
        Assert.That(forecast.Warnings, left == 0 ? Is.Empty : Is.EqualTo(["the update stalls at web.1, which finds no node, with 3 more to replace"]));
    }

    [TestCase(300UL, 47, "")]
    [TestCase((ulong)Rollout.Budget + 1, 0, "was not tried")]
    [TestCase(SwarmLimits.MaxServiceTasks, 0, "was not tried")]
    public async Task Addresses_and_the_draft_itself_have_an_end(ulong replicas, int unplacedAtLeast, string warning)
    {
        await using var cluster = new SimCluster(1);
        cluster.AddNode();
        await using var draft = new SwarmDraft(cluster.Store);
        var network = await draft.Control.CreateNetworkAsync(new NetworkSpec { Annotations = new Annotations { Name = "back" } }, default);
        var id = (await draft.Control.CreateServiceAsync(Specs.Replicated("web", replicas, network.Id), default)).Id;
        var forecast = (await draft.ForecastAsync([id], default))[id];
        Assert.That(forecast.Start, Is.EqualTo(replicas));
        Assert.That(forecast.Unplaced, Is.AtLeast(unplacedAtLeast));
        Assert.That(forecast.Reason, Does.Not.Contain(network.Id));
        Assert.That(forecast.Warnings, warning.Length == 0 ? Is.Empty : Has.One.Contains(warning));
    }

    private static string Name(SwarmTask task) => task.Slot == 0 && task.JobIteration is null ? $"web.{task.NodeId}" : $"web.{task.Slot}";
}
