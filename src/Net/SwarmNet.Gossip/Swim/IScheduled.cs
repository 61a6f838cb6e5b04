namespace SwarmNet.Gossip.Swim;

/// <summary>A part of a core that acts by the clock.</summary>
internal interface IScheduled
{
    /// <summary>When it has something to do next; asked after every packet, so it is cheap. After a tick it is in the future.</summary>
    TimeSpan Due { get; }

    /// <summary>Called when it is due.</summary>
    void Tick();
}
