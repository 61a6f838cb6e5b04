using SwarmNet.EngineApi;
using SwarmNet.Features.Deployments;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.Features.StackBackups;

/// <summary>The leader's part in a stack's backup and restore, and the pauses that they need.</summary>
internal static class BackupCalls
{
    private const string Stack = "/swarmnet/stacks/{name}";
    private const string OnePause = Stack + "/pauses/{id}";

    /// <summary>Gives what a backup's manifest is made of, with the data of the stack's secrets. It changes nothing.</summary>
    public static readonly Call<BackupTarget, None, BackupDescription> Describe =
        new($"POST {Stack}/backup", Admin, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Records that a backup is complete.</summary>
    public static readonly Call<string, CompletedBackup, None> Record =
        new($"POST {Stack}/record-backup", Admin, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Gives the names of a manifest's objects, and the nodes of its volumes, in this swarm. It changes nothing.</summary>
    public static readonly Call<RestoreTarget, StackManifest, PlannedRestore> PlanRestore =
        new($"POST {Stack}/plan-restore", Admin, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Marks the stack as a staging copy of the manifest's stack.</summary>
    public static readonly Call<string, StackManifest, None> RecordCopy =
        new($"POST {Stack}/record-copy", Admin, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Tells what the services, secrets and configs of a staging copy's deployment would share with its original.</summary>
    public static readonly Call<string, StackManifest, CopyCheck> CheckCopy =
        new($"POST {Stack}/check-copy", Deploy | Quiet, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Refuses what a restore would refuse, before the services stop. It changes nothing.</summary>
    public static readonly Call<string, RestoreRequest, None> CheckRestore =
        new($"POST {Stack}/check-restore", Admin, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Ends a pause, and has the leader finish a restore whose volumes are staged.</summary>
    public static readonly Call<PauseTarget, RestoreRequest, None> HandOverRestore =
        new($"POST {OnePause}/restore", Admin, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Describes the latest restore, for an hour after its end. It is a POST so that the leader answers.</summary>
    public static readonly Call<string, None, RestoreStatus> FindRestore =
        new($"POST {Stack}/find-restore", Everybody | Quiet, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Gives up the restore of a stack that has no services.</summary>
    public static readonly Call<EndRestoreTarget, None, RestoreStatus> EndRestore =
        new($"DELETE {Stack}/restore", Deploy, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>
    /// Stops services, and gives those that were running. They start again 30 s after the last renewal. Status 423 means that the stack
    /// has another pause.
    /// </summary>
    public static readonly Call<PauseTarget, PauseRequest, PauseRequest> Pause =
        new($"POST {OnePause}", Admin, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Renews a pause. Status 410 means that it has ended.</summary>
    public static readonly Call<PauseTarget, None, None> RenewPause =
        new($"POST {OnePause}/renew", Quiet, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Ends a pause, and starts its services.</summary>
    public static readonly Call<PauseTarget, None, None> EndPause = new($"DELETE {OnePause}", Admin, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Lists the stopped services that no operator has stopped.</summary>
    public static readonly Call<string, None, StoppedServices> ListStopped =
        new($"GET {Stack}/stopped", Everybody | Quiet, RouteScope.Swarm, FeatureJson.Wire);

    /// <summary>Keeps a paused service stopped after its pause.</summary>
    public static readonly Call<StackServiceTarget, None, None> KeepStopped =
        new($"POST {Stack}/keep-stopped", Deploy | Operate, RouteScope.Leader, FeatureJson.Wire);
}

/// <param name="Name">The stack.</param>
/// <param name="Plaintext">Accepts secrets in clear text although the swarm has autolock.</param>
internal sealed record BackupTarget(string Name, bool Plaintext = false);

/// <param name="Swarm">The ID of the swarm in which it was made.</param>
/// <param name="CreatedAt">In Unix seconds.</param>
internal sealed record CompletedBackup(string Swarm = "", long CreatedAt = 0);

/// <param name="Name">The stack that is restored.</param>
/// <param name="OnlyVolumes">Leaves its services as they are.</param>
/// <param name="DropConstraints">Removes the services' placement constraints.</param>
/// <param name="HandsOver">Only a leader of build 1815 reads it, and needs it to plan beside an unfinished restore.</param>
internal sealed record RestoreTarget(string Name, bool OnlyVolumes = false, bool DropConstraints = false, bool HandsOver = false);

internal sealed record CopyCheck
{
    /// <summary>The original. It is absent if the stack is no staging copy.</summary>
    public string? CopyOf { get; set; }

    public List<string> Conflicts { get; set; } = [];
}

/// <param name="Name">The stack.</param>
/// <param name="Id">The caller chooses it: 1 to 64 letters and digits.</param>
internal sealed record PauseTarget(string Name, string Id);

/// <param name="Name">The stack.</param>
/// <param name="AcceptMixedVolumes">Instead, lets the services start on the volumes of a restore that was given up.</param>
internal sealed record EndRestoreTarget(string Name, bool AcceptMixedVolumes = false);

/// <param name="Name">The stack.</param>
/// <param name="Service">The service's full name.</param>
internal sealed record StackServiceTarget(string Name, string Service);
