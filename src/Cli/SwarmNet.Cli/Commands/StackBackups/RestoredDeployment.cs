using System.Text.Json;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using Google.Protobuf;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Specs;
using SwarmNet.Features;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Planning;
using SwarmNet.Features.Projects;
using SwarmNet.Features.StackBackups;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>The networks, secrets, configs and services of an archive, as this swarm is to get them.</summary>
/// <param name="invocation">The command.</param>
/// <param name="stack">The stack in this swarm.</param>
/// <param name="archive">The manifest, with the data of the secrets and configs.</param>
/// <param name="planned">The leader's plan.</param>
internal sealed class RestoredDeployment(Invocation invocation, string stack, StackManifest archive, PlannedRestore planned)
{
    private readonly EngineClient _client = invocation.Context.Client;

    public List<ServiceSpec> Specs { get; } = planned.Services.ConvertAll(service => new Json(service.Spec).Read<ServiceSpec>());

    private List<string> Existing => planned.Existing;

    /// <summary>An update that waits or fails would start the earlier version on the restored data.</summary>
    private List<string> Recreated => [.. Specs.Where(spec => !SpecParts.IsStopped(spec)).Select(spec => spec.Name!).Intersect(Existing)];

    /// <summary>The services that the restore stops and keeps. A plan cannot stop them, so it does without them.</summary>
    public List<string> LeftOut => Specs.Count == 0 ? []
        : [.. planned.Active.Union(planned.PortDonors).Except(Specs.Select(spec => spec.Name!))];

    /// <summary>Throws what the swarm would refuse.</summary>
    public StackPlan Plan()
    {
        // During an unfinished restore, only the handover can try the services.
        var request = Objects(areShared: false) with
        {
            RemoveServices = [.. Recreated.Union(planned.PortDonors).Union(LeftOut)],
            Services = planned.TakesOver ? [] : planned.Services.ConvertAll(service => service.Spec),
        };
        var plan = StackPlan.Ask(invocation.Context, stack, request);
        return PlanText.Errors(plan.Answer).ToList() is { Count: > 0 } errors ? throw new CliException(string.Join('\n', errors)) : plan;
    }

    /// <summary>Has the leader try the restore on a copy of its state. Throws what it would refuse later.</summary>
    public void Rehearse()
    {
        var volumes = planned.Volumes.Where(one => one.NodeID is not null).Select(one => new StagedVolume(one.Name, one.NodeID!, ID: ""));
        var request = Request() with { Basis = planned.Basis, Volumes = [.. volumes] };
        _client.Call(BackupCalls.CheckRestore, stack, request);
    }

    /// <summary>The shared objects that differ from the archive's, in words.</summary>
    public IEnumerable<string> Differences() => LeaderPlan.Ask(_client, Objects(areShared: true)).Steps.Where(step => !step.IsUnchanged)
        .Select(step => $"{step.Kind} {step.Name} differs from the archive's, and stays: it is not this stack's alone");

    /// <summary>Puts the services into the history as they are, in case they were changed by hand or deployed without a record.</summary>
    /// <returns>The number of the latest deployment.</returns>
    public ulong RecordPresent()
    {
        if (Existing.Count == 0 || Specs.Count == 0 || planned.TakesOver)
        {
            return planned.Basis;
        }

        var number = _client.Call(DeploymentCalls.Create, stack, new()
        {
            Services = Existing.ConvertAll(name => new ServiceToDeploy(name, ServiceCommands.Read(_client, name).VersionIndex)),
            Basis = planned.Basis,
            Project = _client.Call(ProjectCalls.Find, stack).Project is { Length: > 0 } project ? project : null,
        }).Number;
        invocation.Out.WriteLine($"Keeping the present services and secrets as deployment {number}");
        invocation.Context.Flush();
        return (ulong)number;
    }

    public RestoreRequest Request()
    {
        var own = Objects(areShared: false);
        return new()
        {
            CreatedAt = archive.CreatedAt,
            Identities = planned.Identities,
            Tunnels = planned.Tunnels,
            Project = Project(),
            Networks = own.Networks,
            Secrets = own.Secrets,
            Configs = own.Configs,
            Services = planned.Services.ConvertAll(service => service.Spec),
            Finished = planned.Finished,
            RegistryAuth = invocation.Flags.IsSet("with-registry-auth") ? Specs.ToDictionary(spec => spec.Name!, LoginOf) : [],
        };
    }

    private static JsonObject NetworkOf(JsonElement archived, PlannedObject renamed)
    {
        var network = new Json(archived).Read<NetworksCreateParameters>();
        var spec = new Json(archived).ToNode().With("Name", renamed.Name).With("Labels", renamed.Labels);

        // The original has these subnets.
        if (renamed.Name != network.Name || network.IPAM?.Driver is null or "")
        {
            spec.Remove("IPAM");
        }

        return spec;
    }

    private static JsonNode FileOf(DataEntry archived, PlannedObject renamed) =>
        FeatureJson.Wire.ToNode(archived with { Name = renamed.Name, Labels = renamed.Labels });

    private PlanRequest Objects(bool areShared)
    {
        return new()
        {
            Networks = List(archive.Networks, planned.Networks, NetworkOf),
            Secrets = List(archive.Secrets, planned.Secrets, FileOf),
            Configs = List(archive.Configs, planned.Configs, FileOf),
            OldSecrets = true,
        };

        List<JsonElement> List<T>(List<T> archived, List<PlannedObject> renamed, Func<T, PlannedObject, JsonNode> specOf) =>
        [
            .. archived.Zip(renamed).Where(one => one.Second.IsShared == areShared)
                .Select(one => SpecParts.ElementOf(specOf(one.First, one.Second))),
        ];
    }

    private string LoginOf(ServiceSpec spec) => RegistryAuth
        .Headers(invocation.Context.EngineChoice.Config, spec.TaskTemplate?.ContainerSpec?.Image ?? "").FirstOrDefault().Value ?? "";

    private byte[] Project()
    {
        var project = Protocol.ProjectRecord.Parser.ParseFrom(archive.Project);
        if (stack != archive.Stack)
        {
            // Without -p, the project's folder must go on meaning the original.
            project.Origin?.IsBehindLink = false;
        }

        return project.ToByteArray();
    }
}
