namespace SwarmNet.Gossip.Tables;

/// <summary>
/// A Lamport clock: sending increments, receiving raises above what was received. It does not run out, whatever is received: an honest pool never gets to
/// 2^63, and beyond that what is received counts as at most 2^20 above the clock. Whoever says the largest time would have the last word otherwise.
/// </summary>
internal sealed class LamportClock
{
    private const ulong Plausible = 1ul << 63;
    private const ulong MaxStep = 1ul << 20;

    public ulong Time { get; private set; }

    public ulong Next() => ++Time;

    /// <summary>Before a refutation, one more step: who believed it may have been ahead of this clock, and so counted it as later.</summary>
    public void Overtake(ulong received) => Witness(received);

    /// <summary>Returns the time that counts as received.</summary>
    public ulong Witness(ulong received)
    {
        received = Math.Min(received, Math.Max(Time, Plausible) + MaxStep);
        if (received >= Time)
        {
            Time = received + 1;
        }

        return received;
    }
}
