namespace SwarmNet.Floating;

/// <summary>How well a host could serve an address. A holder hands it over only to a host that is fitter than itself.</summary>
public enum Fitness : byte
{
    /// <summary>It does not take the address, and drops it at once.</summary>
    Unable,

    /// <summary>It does not take the address. It hands it over, or drops it if no other host could take it.</summary>
    Leaving,

    /// <summary>It is better than no holder.</summary>
    LastResort,

    /// <summary>It would serve, but has doubts that the others may not have.</summary>
    Reluctant,

    /// <summary>It would serve.</summary>
    Willing,
}
