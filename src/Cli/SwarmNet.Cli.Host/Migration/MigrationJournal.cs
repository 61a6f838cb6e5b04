using System.Text.Json.Serialization;
using SwarmNet.Features.Migration;

namespace SwarmNet.Cli.Migration;

/// <summary>How far a host's migration has come, and what it must remember of a Docker Engine that no longer answers.</summary>
internal sealed record MigrationJournal
{
    /// <summary>The first step that is not known to have finished.</summary>
    public required MigrationStep Step { get; init; }

    public required string NodeId { get; init; }

    public required string DockerRoot { get; init; }

    public required string DockerExecRoot { get; init; }

    /// <summary>Docker's systemd units, and whether each was enabled.</summary>
    public required Dictionary<string, bool> Units { get; init; }

    /// <summary>
    /// On the host that takes the swarm over, the availability of each of Docker's managers by node ID. Null on the others.
    /// </summary>
    public required Dictionary<string, string>? Managers { get; init; }

    /// <summary>Whether the host was a manager before the leader's migration demoted it.</summary>
    public required bool WasManager { get; init; }

    public required List<SourceVolume> Volumes { get; init; }

    /// <summary>The names of the tasks that ran here, by task ID.</summary>
    public required Dictionary<string, string> Tasks { get; init; }

    /// <summary>The IDs of the copied images, by the references with a digest or the IDs under which containers use them.</summary>
    public required Dictionary<string, string> Images { get; init; }

    /// <summary>The standalone containers that are carried, in the order in which they start. Null in journals up to build 1440.</summary>
    public List<CarriedContainer>? Containers { get; init; }

    /// <summary>On the way back, the step at which the migration stood.</summary>
    public MigrationStep Reached { get; init; }

    /// <summary>On the way back, whether Docker gets SwarmNet's volumes.</summary>
    public bool ReturnsData { get; init; }

    /// <summary>The volumes whose copies in Docker's folder are verified.</summary>
    public List<string>? Returned { get; init; }
}

[JsonSourceGenerationOptions(WriteIndented = true)]
[JsonSerializable(typeof(MigrationJournal))]
internal sealed partial class MigrationJournalJson : JsonSerializerContext;
