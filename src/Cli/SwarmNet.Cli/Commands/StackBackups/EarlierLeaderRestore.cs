using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Features.Volumes;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.StackBackups;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>Finishes a restore from the client, while a manager is below the level at which the leader does that.</summary>
internal sealed class EarlierLeaderRestore(CliContext context, string stack, RestoredDeployment deployment, RestoreRequest request)
{
    private readonly EngineClient _client = context.Client;

    public RestoreStatus Run(PausedServices paused, StagedParts parts)
    {
        request.Volumes.ForEach(volume => Failures.Retry(context, () => _client.Post(PathOf(volume))));
        var status = new RestoreStatus { State = RestoreState.Done };
        try
        {
            // The volumes may now be of two times, so no task may start.
            paused.StayStopped = true;
            foreach (var volume in request.Volumes)
            {
                var answer = _client.Post($"{PathOf(volume)}&id={Query.Escape(volume.ID)}");
                status.Volumes.Add(volume with { Replaced = answer.Text("Replaced") });
                parts.Volumes.TryDequeue(out _);
            }

            if (request.Identities.Count > 0)
            {
                _client.Post(StackTurn.PathOf(stack, "identities"), new JsonObject().With("Identities", request.Identities));
            }

            paused.StayStopped = request.Services.Count > 0;
            return paused.StayStopped
                ? Deploy() with { State = RestoreState.Done, Volumes = status.Volumes }
                : status with { Steps = paused.Names.ConvertAll(name => new RestoredService(name, name, "update")) };
        }
        catch (Exception error) when (Failures.IsExpected(error))
        {
            var start = request.Services.Count == 0 && paused.Names.Count > 0
                ? $"\nAfterwards, run `swarm service start {string.Join(' ', paused.Names)}`" : "";
            return status with { State = RestoreState.Stuck, Failure = error.Message + start };
        }
    }

    private static string PathOf(StagedVolume volume) => VolumeTransferCommands.ImportPath(volume.Name, volume.NodeID);

    private RestoreStatus Deploy()
    {
        var plan = deployment.Plan();
        var steps = plan.Steps.Where(step => !step.IsRemoval).ToLookup(step => step.IsService);
        var kept = string.Concat(deployment.Existing.Select(name => $"&keep={name}"));
        foreach (var step in steps[false].Where(step => !step.IsUnchanged))
        {
            var path = step.IsCreation ? $"/{step.Kind}s/create" : $"/{step.Kind}s/{step.Id}/update?version={step.Version}{kept}";
            _client.Post(path, plan.Spec(step));
        }

        var body = new JsonObject
        {
            ["Services"] = new JsonArray([.. steps[true].Select(step => EntryOf(plan.Spec(step).DeepClone(), step.Version))]),
            ["Basis"] = request.Basis,
            ["WaitFor"] = "nothing",
        };
        body.With("RecreateServices", deployment.Recreated).With("Project", Convert.ToBase64String(request.Project));
        return _client.Post(StackTurn.PathOf(stack, "deployments"), body).As<RestoreStatus>();
    }

    private JsonObject EntryOf(JsonNode spec, long version)
    {
        var container = spec["TaskTemplate"]!["ContainerSpec"]!;
        foreach (var kind in (string[])["Secret", "Config"])
        {
            foreach (var reference in container[kind + "s"]?.AsArray() ?? [])
            {
                var name = Query.Escape((string)reference![kind + "Name"]!);
                reference[kind + "ID"] = _client.Get($"/{kind.ToLowerInvariant()}s/{name}").Text("ID");
            }
        }

        var login = request.RegistryAuth.GetValueOrDefault((string)spec["Name"]!);
        return new() { ["Name"] = (string)spec["Name"]!, ["Version"] = version, ["Spec"] = spec, ["RegistryAuth"] = login };
    }
}
