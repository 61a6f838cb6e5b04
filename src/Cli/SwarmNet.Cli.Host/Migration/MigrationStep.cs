using System.Text.Json.Serialization;

namespace SwarmNet.Cli.Migration;

/// <summary>
/// The steps of a migration and of the way back, in their order. Each can be repeated. <c>migration/journal.json</c> in the data root
/// stores the name of the next one.
/// </summary>
[JsonConverter(typeof(JsonStringEnumConverter<MigrationStep>))]
internal enum MigrationStep
{
    CopySettings,
    CopyImages,
    CopyVolumes,

    /// <summary>The leader pauses Docker's managers and demotes the others. Any other host asks the managers to hold its tasks.</summary>
    HandOver,
    StopDocker,
    RestartDaemon,
    FinishVolumes,

    /// <summary>From here on, SwarmNet's volumes may be newer than Docker's, and are never written by the migration again.</summary>
    TakeOver,
    AwaitTasks,
    Migrated,

    ReturnVolumes,

    /// <summary>
    /// The former leader stops the tasks that Docker's store does not know, on all nodes. Any other host becomes a Docker worker of the
    /// SwarmNet managers.
    /// </summary>
    HandBack,
    StopTasks,
    FinishReturn,

    /// <summary>From here on, Docker's volumes may be newer than SwarmNet's.</summary>
    SwapVolumes,
    StartDocker,
    RestoreRoles,
    WentBack,
}
