using System.Text.Json.Serialization;

namespace SwarmNet.Cli.Migration;

/// <summary>The steps of a migration and of the way back, in their order. Each can be repeated. The names are stored.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<MigrationStep>))]
internal enum MigrationStep
{
    CopySettings,
    CopyImages,
    CopyVolumes,
    HandOver,
    StopDocker,
    RestartDaemon,
    FinishVolumes,

    /// <summary>From here on, SwarmNet's volumes may be newer than Docker's, and are never written by the migration again.</summary>
    TakeOver,
    AwaitTasks,
    Migrated,

    ReturnVolumes,
    HandBack,
    StopTasks,
    FinishReturn,

    /// <summary>From here on, Docker's volumes may be newer than SwarmNet's.</summary>
    SwapVolumes,
    StartDocker,
    RestoreRoles,
    WentBack,
}
