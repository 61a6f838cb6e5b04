using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Specs;
using SwarmNet.EngineApi;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Sends a rollback. For a stack of <c>swarm up</c>, it first plans what becomes of the files and the data.</summary>
internal static class ProjectRollback
{
    /// <exception cref="EngineException">With <see cref="ErrorCode.PlanOutdated"/> if it must wait, and be planned again.</exception>
    public static Json Send(Invocation invocation, string stack, StackTurn turn, JsonObject request)
    {
        var client = invocation.Context.Client;
        if (!ManagerLevels.AllHave(client, FeatureLevel.ProjectPlans))
        {
            WarnOfOldManagers(invocation, stack);
            return Post(request);
        }

        var planned = client.Post(StackTurn.PathOf(stack, "plan-rollback"), request);
        if (planned.Text("Project") is not { Length: > 0 } text)
        {
            return Post(request);
        }

        var target = ProjectRecord.Parser.ParseFrom(Convert.FromBase64String(text));
        var swarm = new ProjectSwarm(client, stack, ProjectSwarm.VolumesOf(target));
        var changed = new JsonObject().With("Changed", swarm.Running.ToList());
        if (swarm.Basis != planned.Number("Basis") || turn.Post("turn", changed, awaitsRollout: false).Text("Obstacle") != "")
        {
            throw new EngineException(409, $"stack {stack} is being deployed: try again") { Code = ErrorCode.PlanOutdated };
        }

        var flags = invocation.Flags;
        var plan = new ProjectPlan(
            swarm, new() { OldData = flags.Text(ProjectChoices.OldDataFlag), Prunes = flags.IsSet("prune"), ListsAll = true });
        var delivery = new ProjectDelivery(invocation, swarm, plan, new RollbackPlanner(plan, target).Run());
        plan.Notes.Lines.Distinct().ToList().ForEach(invocation.Error.WriteLine);
        delivery.Prepare();
        var exact = request.DeepClone().AsObject();
        exact["Number"] = planned.Number("RollbackTo");
        return delivery.Commit(exact, Post);

        Json Post(JsonObject body) => turn.Post("rollback", body, awaitsRollout: false);
    }

    private static void WarnOfOldManagers(Invocation invocation, string stack)
    {
        if (invocation.Flags.Text(ProjectChoices.OldDataFlag) == ProjectChoices.Take)
        {
            throw new CliException($"--{ProjectChoices.OldDataFlag} {ProjectChoices.Take} needs a newer SwarmNet: upgrade every manager");
        }

        if (StackLabel.List(invocation.Context.Client, "/services", stack)
            .Exists(service => service.At("Spec", "Labels", Grammar.Labels.KnownLabels.ProjectGroup.Name).Exists))
        {
            invocation.Error.WriteLine(
                "warning: this rollback is not checked against the project's files and volumes: upgrade every manager");
        }
    }
}
