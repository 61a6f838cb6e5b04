namespace SwarmNet.Raft;

/// <summary>Keys of the files at rest, changed while the node runs, and whom the disk owes an answer.</summary>
internal sealed class KeyChanges(PayloadTransforms transforms, LogWriter log)
{
    private readonly List<TaskCompletionSource<ulong>> _asked = [];

    public void Add(ReadOnlySpan<byte> key, TaskCompletionSource<ulong> completion)
    {
        transforms.Add(key);
        Ask(KeyWork.Rotate, completion);
    }

    /// <summary>The answer is that of <see cref="KeyWork.Rotate"/>; or, of <see cref="KeyWork.DropOlder"/>, 1 when no file needs an older key, else 0.</summary>
    public void Ask(KeyWork work, TaskCompletionSource<ulong> completion)
    {
        _asked.Add(completion);
        log.Ask(work, completion);
    }

    public void TakeAnswer(WriteJob job)
    {
        if (job.Asked is not { } asked)
        {
            return;
        }

        // Not when a newer key was added meanwhile: its files are still to be made.
        bool isDropped = job.KeyWork == KeyWork.DropOlder && job.Answer == transforms.Current.Id;
        if (isDropped)
        {
            transforms.ForgetOlder();
        }

        _asked.Remove(asked);
        _ = job.Refused is { } refused ? asked.TrySetException(refused)
            : asked.TrySetResult(job.KeyWork == KeyWork.Rotate ? job.Answer : isDropped ? 1UL : 0);
    }

    public void Fail(RaftException lost) => _asked.ForEach(asked => asked.TrySetException(lost));
}
