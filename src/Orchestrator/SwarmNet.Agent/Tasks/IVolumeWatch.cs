using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tasks;

/// <summary>Notices when a task first writes to one of its anonymous volumes, and makes that volume outlive the task.</summary>
internal interface IVolumeWatch
{
    /// <summary>The volumes that were found written so far, and those whose contents the managers do not know yet.</summary>
    IReadOnlyList<SlotVolume> Written { get; }

    /// <summary>Completes when <see cref="Written"/> has changed.</summary>
    Task NextWriteAsync(CancellationToken cancellationToken);

    /// <summary>Takes a last look once the task's process has ended, before its final status.</summary>
    Task FinishAsync();

    /// <summary>Takes a last look before the container is removed. False if that would delete a written volume.</summary>
    Task<bool> TryDetachAsync();
}
