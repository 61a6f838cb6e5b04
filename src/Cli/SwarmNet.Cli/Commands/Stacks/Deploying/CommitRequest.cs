using System.Text.Json.Nodes;
using Google.Protobuf;
using SwarmNet.Cli.Specs;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Stacks;

#pragma warning disable CA1507 // These are the names in the API, which must not change with a property's.

/// <summary>A request that changes a stack's services in one transaction of the leader.</summary>
/// <param name="Route">The last part of its path.</param>
internal abstract record CommitRequest(string Route)
{
    /// <summary>Whether an earlier deployment must have ended. Otherwise only its migrations must.</summary>
    public bool AwaitsRollout { get; init; }

    /// <summary>Null for a stack that is no project, and under a leader that keeps no records of projects.</summary>
    public ProjectCommit? Project { get; init; }

    /// <summary>The ID of the pause that the deployment takes over; empty for none.</summary>
    public string Pause { get; init; } = "";

    public JsonObject ToJson()
    {
        var body = OwnMembers();
        if (Project is not null)
        {
            body["Basis"] = Project.Basis;
            body["Project"] = Convert.ToBase64String(Project.Record.ToByteArray());
            body.With("RecreateServices", Project.Recreated);
        }

        return body.With("Pause", Pause);
    }

    protected abstract JsonObject OwnMembers();
}

/// <summary>What a project adds to a <see cref="CommitRequest"/>.</summary>
/// <param name="Basis">The number of the latest deployment when the project was planned.</param>
/// <param name="Record">What the deployment records of the files and volumes.</param>
/// <param name="Recreated">The services that are removed and created again.</param>
internal sealed record ProjectCommit(long Basis, ProjectRecord Record, List<string> Recreated);

/// <summary>Deploys <paramref name="Services"/>, and removes the services that <paramref name="Removals"/> names.</summary>
internal sealed record DeployRequest(List<DeployedService> Services, List<string> Removals) : CommitRequest("deployments")
{
    /// <summary>The specifications of the networks that are removed and created again.</summary>
    public List<JsonObject> Networks { get; init; } = [];

    protected override JsonObject OwnMembers()
    {
        var body = new JsonObject { ["Services"] = new JsonArray([.. Services.Select(service => service.ToJson())]) };
        if (Networks.Count > 0)
        {
            body["RecreateNetworks"] = new JsonArray([.. Networks.Select(network => network.DeepClone())]);
        }

        return body.With("RemoveServices", Removals);
    }
}

/// <summary>One service of a <see cref="DeployRequest"/>.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Version">The version that was planned for; 0 for a new service.</param>
/// <param name="Spec">Null if it stays as it is.</param>
/// <param name="RegistryAuth">The encoded credentials for its image; null for none.</param>
internal sealed record DeployedService(string Name, long Version, JsonNode? Spec, string? RegistryAuth)
{
    public JsonObject ToJson() => Spec is null
        ? new() { ["Name"] = Name, ["Version"] = Version }
        : new() { ["Name"] = Name, ["Version"] = Version, ["Spec"] = Spec.DeepClone(), ["RegistryAuth"] = RegistryAuth };
}

/// <summary>Returns the services to an earlier deployment.</summary>
/// <param name="Number">That deployment; 0 lets the leader choose.</param>
/// <param name="Prunes">Removes the services that the stack did not have then.</param>
/// <param name="LiftsProtections">Goes ahead even if a service would be less protected.</param>
/// <param name="Confirms">The command will tell the leader when it has seen the rollback succeed.</param>
internal sealed record RollbackRequest(long Number, bool Prunes, bool LiftsProtections, bool Confirms) : CommitRequest("rollback")
{
    protected override JsonObject OwnMembers() =>
        new() { ["Number"] = Number, ["Prune"] = Prunes, ["LiftProtections"] = LiftsProtections, ["Confirms"] = Confirms };
}
