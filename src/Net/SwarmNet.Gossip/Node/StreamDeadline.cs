namespace SwarmNet.Gossip.Node;

/// <summary>
/// The time that one exchange over TCP has. Unless the program has set <see cref="GossipProfile.StreamTimeout"/>, it starts again with
/// each <see cref="StepBytes"/> that move. A slow link then carries a large state, and a trickle still ends like silence.
/// </summary>
/// <param name="profile">Has the timeout.</param>
/// <param name="restart">Sets the timer that cancels <paramref name="token"/>.</param>
/// <param name="token">Ends the exchange.</param>
internal sealed class StreamDeadline(GossipProfile profile, Action<TimeSpan> restart, CancellationToken token)
{
    public const int StepBytes = 64 << 10;

    private int _movedBytes;

    public CancellationToken Token => token;

    /// <summary>Counts bytes that were sent or received, and returns whether they complete a step.</summary>
    public bool Moved(int bytes)
    {
        _movedBytes += bytes;
        if (_movedBytes < StepBytes)
        {
            return false;
        }

        _movedBytes = 0;
        if (!profile.HasStreamTimeout)
        {
            restart(profile.StreamTimeout);
        }

        return true;
    }
}
