using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Planning;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>Takes the steps of one plan through Docker's calls, and gives later steps the IDs of the objects that it has made.</summary>
internal sealed class StepSender(Invocation invocation, StackPlan plan)
{
    private readonly EngineClient _client = invocation.Context.Client;
    private readonly Dictionary<(string Kind, string Name), string> _ids = [];
    private readonly List<string> _removed = [];

    /// <summary>The IDs of services outside the plan that keep their versions of secrets and configs.</summary>
    public List<string> Bystanders { get; init; } = [];

    /// <summary>The services whose steps were taken, without the removed ones.</summary>
    public List<string> ServiceIds => [.. _ids.Where(made => made.Key.Kind == "service").Select(made => made.Value)];

    /// <summary>Those of them that were created or updated.</summary>
    public List<string> ChangedIds { get; } = [];

    public void Send(IEnumerable<PlanStep> steps)
    {
        foreach (var step in steps)
        {
            Warn(step);
            try
            {
                Take(step);
            }
            catch (EngineException error)
            {
                throw new CliException($"failed to {(step.IsUnchanged ? "update" : step.Action)} {step.Kind} {step.Name}: "
                    + $"{CommandRunner.Describe(error)}\nDeploying again goes on from here.");
            }
        }
    }

    /// <summary>All steps of services as one request. Their secrets and configs must have been sent.</summary>
    public DeployRequest RequestForServices()
    {
        List<ServiceToDeploy> services = [];
        foreach (var step in plan.ServiceSteps.Where(step => !step.IsRemoval))
        {
            var spec = SpecToSend(step, out var credentials);
            services.Add(new(step.Name, step.Version, spec is null ? null : SpecParts.ElementOf(spec), credentials.FirstOrDefault().Value));
        }

        return new()
        {
            Services = services,
            RemoveServices = [.. plan.ServiceSteps.Where(step => step.IsRemoval).Select(step => step.Name)],
            RecreateNetworks = [.. plan.RecreatedNetworks.Select(plan.Spec)],
        };
    }

    /// <summary>A step's specification with the IDs of its secrets and configs; null if there is nothing to send.</summary>
    public JsonNode? SpecToSend(PlanStep step, out KeyValuePair<string, string>[] credentials)
    {
        var spec = new Json(plan.Spec(step));
        var service = step.IsService ? spec.Read<ServiceSpec>() : null;
        credentials = service?.TaskTemplate?.ContainerSpec is { } container && invocation.Flags.IsSet("with-registry-auth")
            ? RegistryAuth.Headers(invocation.Context.EngineChoice.Config, container.Image!)
            : [];

        // Credentials expire, and no plan shows them. New ones restart no task, but an update would run a job again.
        var renewsCredentials = credentials.Length > 0 && service!.Mode is { Replicated: not null } or { Global: not null };
        if (step.IsUnchanged && !renewsCredentials)
        {
            return null;
        }

        return step.IsService ? SpecEdit.Change(spec.ToNode(), EngineJson.Default.ServiceSpec, Refer) : spec.ToNode();
    }

    public void Warn(PlanStep step) =>
        step.Warnings.ForEach(warning => invocation.Error.WriteLine($"warning: {step.Kind} {step.Name}: {warning}"));

    private void Take(PlanStep step)
    {
        // The leader does that in one transaction with the services.
        if (step.IsRecreation)
        {
            return;
        }

        if (step.IsRemoval)
        {
            Say(step.Description);
            _client.Delete($"/{step.Kind}s/{step.Id}");
            _removed.Add(step.Id);
            return;
        }

        var id = step.Id;
        if (SpecToSend(step, out var credentials) is { } spec)
        {
            // An unchanged service is updated for its credentials.
            Say((step.IsUnchanged ? step with { Action = "update" } : step).Description);
            var path = step.IsCreation ? "create" : $"{id}/update?version={step.Version}{Kept(step)}";
            var answer = _client.Post<Answer>($"/{step.Kind}s/{path}", spec, credentials);
            answer.Moves.ForEach(service => Say($"Updating service {service}, which uses it too"));
            id = answer.ID.OrNull() ?? id;
            ChangedIds.AddRange(step.IsService ? [id] : []);
        }
        else if (step.IsService)
        {
            Say(step.Description);
        }

        _ids[(step.Kind, step.Name)] = id;
    }

    /// <summary>The stack's services get a secret's new version together with their other changes, and so roll once.</summary>
    private string Kept(PlanStep file) => file.IsService ? "" : string.Concat(plan.ServiceSteps
        .Where(step => step.IsUpdate || step.IsRemoval)
        .Select(step => step.Id).Union(Bystanders).Except(_removed).Select(id => $"&keep={id}"));

    /// <summary>Gives the references to secrets and configs their IDs.</summary>
    private void Refer(ServiceSpec service)
    {
        foreach (var secret in service.TaskTemplate?.ContainerSpec?.Secrets ?? [])
        {
            secret.SecretID = IdOf("secret", secret.SecretName);
        }

        foreach (var config in service.TaskTemplate?.ContainerSpec?.Configs ?? [])
        {
            config.ConfigID = IdOf("config", config.ConfigName);
        }

        string IdOf(string kind, string name) =>
            _ids.GetValueOrDefault((kind, name)) ?? _client.Get<EngineSecret>($"/{kind}s/{Query.Escape(name)}").ID;
    }

    private void Say(string line)
    {
        invocation.Out.WriteLine(line);
        invocation.Context.Flush();
    }

    /// <summary><c>Moves</c> names the other services that get the new version of a secret or a config.</summary>
    internal sealed record Answer(string ID, List<string> Moves);
}
