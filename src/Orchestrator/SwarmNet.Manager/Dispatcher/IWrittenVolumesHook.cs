using SwarmNet.Manager.Store;

namespace SwarmNet.Manager.Dispatcher;

/// <summary>A feature that must learn of a task's written volumes before anybody can act on the task's end.</summary>
internal interface IWrittenVolumesHook
{
    /// <summary>Called in the transaction that has stored a status with such volumes.</summary>
    void TakeWrittenVolumes(StoreTransaction transaction, string taskId);
}
