using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Diagnostics;

/// <summary>A simulated swarm of two nodes, whose own reconcilers write the facts that are explained.</summary>
internal abstract class WhyFixture
{
    protected SimCluster Swarm { get; private set; } = null!;

    protected Explainer Ask => new(Swarm.View, Swarm.Now);

    [SetUp]
    public void SetUp()
    {
        Swarm = new SimCluster(1);
        Swarm.AddNode("n1");
        Swarm.AddNode("n2");
    }

    [TearDown]
    public async Task TearDown() => await Swarm.DisposeAsync();

    protected static string Page(Explanation explanation) => string.Join('\n', explanation.Reasons
        .SelectMany(reason => reason.Lines.Select(line => "| " + line).Prepend($"{reason.Subject}: {reason.Text}").Append("-> " + reason.Remedy))
        .Prepend($"{(explanation.IsHealthy ? "ok" : "BAD")} {explanation.Summary}"));

    protected Service Named(string name) => Swarm.View.Services.FindByName(name)!;

    protected string Why(string service) => Page(Ask.Of(Named(service)));

    protected void Pass(double seconds) => Swarm.Advance(TimeSpan.FromSeconds(seconds));

    protected async Task CreateAsync(ServiceSpec spec, Action<ServiceSpec>? change = null)
    {
        change?.Invoke(spec);
        await new ControlApi(Swarm.Store).CreateServiceAsync(spec, default);
        Pass(1);
    }

    protected async Task UpdateAsync(string name, Action<ServiceSpec> change, RollbackMode rollback = RollbackMode.None)
    {
        var service = Named(name).Clone();
        change(service.Spec);
        await new ControlApi(Swarm.Store).UpdateServiceAsync(service.Id, service.Meta.Version.Index, service.Spec, rollback, default);
        Pass(1);
    }

    /// <summary>Ends the service's newest task, as its node would report it.</summary>
    protected SwarmTask End(string service, string error = "task: non-zero exit (3)", TaskDetails? details = null, TaskState state = TaskState.Failed)
    {
        var task = Swarm.Running(Named(service).Id).MaxBy(one => one.Id)!;
        Swarm.Commit(t => t.Update(task.WithStatus(new TaskStatus { State = state, Err = error, Details = details }.Limited(), "manager", t.Now)));
        Pass(1);
        return task;
    }
}
