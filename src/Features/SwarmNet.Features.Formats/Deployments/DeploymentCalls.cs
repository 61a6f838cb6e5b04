using System.Text.Json;
using System.Text.Json.Serialization;
using SwarmNet.EngineApi;
using static System.Text.Json.Serialization.JsonIgnoreCondition;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.Features.Deployments;

/// <summary>A stack's deployments, their history, and its rollback.</summary>
internal static class DeploymentCalls
{
    private const string Stack = "/swarmnet/stacks/{name}";

    /// <summary>Lists a stack's deployments, oldest first.</summary>
    public static readonly Call<string, None, List<ListedDeployment>> List =
        new($"GET {Stack}/deployments", Everybody | Quiet, RouteScope.Swarm, FeatureJson.Wire);

    /// <summary>Tells what a deployment would wait for. It is a POST so that the leader answers, whose clock orders the commands.</summary>
    public static readonly Call<string, TurnRequest, TurnAnswer> Turn =
        new($"POST {Stack}/turn", Deploy | Quiet, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>
    /// Stores the changes of a stack's services together. Status 409 means wait and plan again, 412 overtaken, and 413 too large.
    /// </summary>
    public static readonly Call<string, DeployRequest, CommitAnswer> Create =
        new($"POST {Stack}/deployments", Deploy, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Returns a stack to an earlier deployment.</summary>
    public static readonly Call<string, RollbackRequest, CommitAnswer> RollBack =
        new($"POST {Stack}/rollback", Deploy, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Refuses what a rollback would refuse, and tells what it would return to. It changes nothing.</summary>
    public static readonly Call<string, RollbackRequest, RollbackPreview> PlanRollback =
        new($"POST {Stack}/plan-rollback", Deploy | Quiet, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Tells the leader that a rollback has succeeded, so that the next one without a number goes further back.</summary>
    public static readonly Call<string, RollbackConfirmation, None> ConfirmRollback =
        new($"POST {Stack}/confirm-rollback", Deploy | Quiet, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Stores the host names and addresses under which data was used, for the services' next tasks.</summary>
    public static readonly Call<IdentitiesTarget, IdentitiesRequest, None> StoreIdentities =
        new($"POST {Stack}/identities", Admin, RouteScope.Leader, FeatureJson.Wire);
}

/// <summary>One record of a stack's history.</summary>
internal sealed record ListedDeployment
{
    public long Number { get; set; }

    public string Author { get; set; } = "";

    /// <summary>The deployment that this one has returned to; 0 if it is no rollback.</summary>
    public long RollbackTo { get; set; }

    /// <summary>When the archive was made that this deployment has restored.</summary>
    [JsonConverter(typeof(UtcTimeConverter))]
    public DateTimeOffset? RestoredFrom { get; set; }

    /// <summary>For a rotation, <c>secret NAME</c> or <c>config NAME</c>; otherwise absent.</summary>
    public string? Rotates { get; set; }

    [JsonConverter(typeof(UtcTimeConverter))]
    public DateTimeOffset StartedAt { get; set; }

    [JsonConverter(typeof(UtcTimeConverter))]
    public DateTimeOffset? EndedAt { get; set; }

    /// <summary><c>running</c>, <c>succeeded</c>, <c>failed</c>, <c>superseded</c> or <c>removed</c>.</summary>
    public string Outcome { get; set; } = "";

    public string Message { get; set; } = "";

    public List<DeploymentMember> Services { get; set; } = [];

    /// <summary>Whether tasks are still being replaced. Only the latest deployment has it.</summary>
    public bool? Moving { get; set; }

    /// <summary>
    /// Whether the leader is about to store an outcome, returns services after a rollback, or still waits for other services after a
    /// failure. Only the latest deployment has it.
    /// </summary>
    public bool? Concluding { get; set; }

    /// <summary>Which services a failed deployment has left on different releases, and what to do; absent if it has left none.</summary>
    public string? Mixed { get; set; }

    /// <summary>Warnings about the stack's services as they are now. Only the latest deployment has them.</summary>
    public List<string>? Warnings { get; set; }
}

internal sealed record DeploymentMember
{
    public string Name { get; set; } = "";

    public string Image { get; set; } = "";

    /// <summary>False for a service of the stack that the deployment did not name.</summary>
    public bool Deployed { get; set; }

    public List<string> SecretIDs { get; set; } = [];

    public List<string> ConfigIDs { get; set; } = [];

    /// <summary>
    /// Why the service keeps the deployment from succeeding: <c>RolledBack</c>, <c>ReturnedWithOther</c>, <c>Paused</c>, <c>Unhealthy</c>,
    /// <c>FailedForGood</c>, <c>KeepsFailing</c>, <c>Unplaced</c>, <c>Blocked</c>, <c>Stalled</c>, <c>Replaced</c> or <c>Removed</c>. It is
    /// absent if the service does not.
    /// </summary>
    public string? Fault { get; set; }

    /// <summary>The fault in words.</summary>
    public string? Message { get; set; }
}

/// <summary>A request's place among those that change the same stack.</summary>
internal abstract record QueuedRequest
{
    public const string Migrations = "migrations";
    public const string Rollout = "rollout";
    public const string Nothing = "nothing";

    /// <summary>What an earlier deployment must have finished: <c>migrations</c> (the default), <c>rollout</c> or <c>nothing</c>.</summary>
    public string? WaitFor { get; set; }

    /// <summary>From the first answer to <c>turn</c>, with which later requests keep their place.</summary>
    public ulong? After { get; set; }

    /// <inheritdoc cref="After"/>
    public long? RequestedAt { get; set; }
}

internal sealed record TurnRequest : QueuedRequest
{
    /// <summary>The services that the deployment would change.</summary>
    public List<string> Changed { get; set; } = [];
}

internal sealed record TurnAnswer
{
    /// <summary>The number of the stack's latest deployment.</summary>
    public ulong After { get; set; }

    /// <summary>The leader's time, in Unix milliseconds.</summary>
    public long RequestedAt { get; set; }

    /// <summary>What the deployment must wait for; empty if it may start.</summary>
    public string Obstacle { get; set; } = "";

    /// <summary>The choice that the operator must make first, after a restore that was given up.</summary>
    public string? AwaitedChoice { get; set; }
}

/// <summary>A request that changes a stack's services in one transaction of the leader.</summary>
internal abstract record CommitRequest : QueuedRequest
{
    /// <summary>The number of the latest deployment when the project was planned.</summary>
    public ulong? Basis { get; set; }

    /// <summary>A <c>ProjectRecord</c> of <c>projects.proto</c>. A stack that is no project has none.</summary>
    public byte[]? Project { get; set; }

    /// <summary>The services that are removed and created again.</summary>
    [JsonIgnore(Condition = WhenWritingDefault)]
    public List<string> RecreateServices { get; set; } = [];

    /// <summary>The ID of a pause that ends with the deployment.</summary>
    [JsonIgnore(Condition = WhenWritingDefault)]
    public string Pause { get; set; } = "";
}

internal sealed record DeployRequest : CommitRequest
{
    public List<ServiceToDeploy> Services { get; set; } = [];

    /// <summary>
    /// Docker's requests for the stack's networks that are created again. Their services must be paused and in <c>RecreateServices</c>.
    /// </summary>
    [JsonIgnore(Condition = WhenWritingDefault)]
    public List<JsonElement> RecreateNetworks { get; set; } = [];

    /// <summary>One of them that is also in <c>Services</c> with the version 0 is created again.</summary>
    [JsonIgnore(Condition = WhenWritingDefault)]
    public List<string> RemoveServices { get; set; } = [];

    /// <summary>In place of <c>Services</c>: the ID of the newest version of a secret or config, which its users are to get.</summary>
    [JsonIgnore(Condition = WhenWritingDefault)]
    public string Rotate { get; set; } = "";
}

/// <param name="Name">The same name as in its specification.</param>
/// <param name="Version">The version that was planned for; 0 for a new service.</param>
/// <param name="Spec">Docker's specification. It is absent if the service stays as it is.</param>
/// <param name="RegistryAuth">The encoded credentials for its image.</param>
internal sealed record ServiceToDeploy(string Name = "", ulong Version = 0, JsonElement? Spec = null, string? RegistryAuth = null);

internal sealed record RollbackRequest : CommitRequest
{
    /// <summary>The deployment to return to; 0 lets the leader choose.</summary>
    public ulong Number { get; set; }

    /// <summary>Removes the services that the stack did not have then.</summary>
    public bool Prune { get; set; }

    /// <summary>Goes ahead even if a service would be less protected.</summary>
    public bool LiftProtections { get; set; }

    /// <summary>A later rollback without a number repeats this one, until it is confirmed.</summary>
    public bool Confirms { get; set; }

    /// <summary>Also brings back the versions of secrets that a rotation or a successful deployment has replaced.</summary>
    [JsonIgnore(Condition = WhenWritingDefault)]
    public bool OldSecrets { get; set; }

    /// <summary>Asks <c>plan-rollback</c> for its steps and notes.</summary>
    [JsonIgnore(Condition = WhenWritingDefault)]
    public bool ListsSteps { get; set; }
}

internal sealed record CommitAnswer
{
    /// <summary>The new deployment.</summary>
    public long Number { get; set; }

    /// <inheritdoc cref="ListedDeployment.RollbackTo"/>
    public long RollbackTo { get; set; }

    /// <summary>True if the request has brought no new version, and that deployment had already ended; otherwise absent.</summary>
    public bool? HadEnded { get; set; }

    public List<ServiceStep> Steps { get; set; } = [];

    public List<string> Notes { get; set; } = [];
}

/// <summary>What a deployment or a restore has done to one service. The action is that of a plan.</summary>
internal sealed record ServiceStep(string Name = "", string ID = "", string Action = "");

internal sealed record RollbackPreview
{
    public ulong RollbackTo { get; set; }

    /// <inheritdoc cref="CommitRequest.Basis"/>
    public ulong Basis { get; set; }

    /// <summary>The <c>ProjectRecord</c> that would return; empty for none.</summary>
    public byte[] Project { get; set; } = [];

    /// <summary>What would become of each service. It is absent unless the request has <c>ListsSteps</c>.</summary>
    public List<RollbackStep>? Steps { get; set; }

    /// <summary>What would stay as it is, and warnings. It is absent unless the request has <c>ListsSteps</c>.</summary>
    public List<string>? Notes { get; set; }
}

/// <summary>What a rollback would do to one service.</summary>
internal sealed record RollbackStep
{
    public string Name { get; set; } = "";

    /// <summary><c>create</c>, <c>update</c>, <c>remove</c> or <c>none</c>.</summary>
    public string Action { get; set; } = "";

    /// <summary>The image that it would run.</summary>
    public string Image { get; set; } = "";

    /// <summary>The names of the fields that an update would change.</summary>
    public List<string> Fields { get; set; } = [];
}

/// <param name="Number">The rollback's own deployment.</param>
internal sealed record RollbackConfirmation(ulong Number = 0);

/// <param name="Name">The stack.</param>
/// <param name="OnlyUnknown">Keeps the identities that the swarm has already.</param>
internal sealed record IdentitiesTarget(string Name, bool OnlyUnknown = false);

internal sealed record IdentitiesRequest
{
    /// <summary>Each is a <c>ServiceIdentity</c> of <c>identities.proto</c>, in Base64.</summary>
    public List<string> Identities { get; set; } = [];
}
