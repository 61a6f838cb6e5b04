namespace SwarmNet.Engine.Registry;

/// <summary>What a pull or a push does, in the words of Docker's progress messages.</summary>
/// <param name="Status">For example <c>Downloading</c> or <c>Pushed</c>; empty with <see cref="Pushed"/>.</param>
/// <param name="Id">The layer, by 12 digits of its digest; null for the whole.</param>
/// <param name="Current">Bytes so far; 0 where there is nothing to count.</param>
/// <param name="Total">Bytes in all.</param>
public readonly record struct TransferProgress(string Status, string? Id = null, long Current = 0, long Total = 0)
{
    /// <summary>The tag that a pull is about, in its first message.</summary>
    public string? Tag { get; init; }

    /// <summary>What a push has made, in the last message of each tag.</summary>
    public PushedTag? Pushed { get; init; }
}

/// <summary>A tag that a registry has taken.</summary>
/// <param name="Tag">The tag.</param>
/// <param name="Digest">Its manifest's.</param>
/// <param name="Size">The manifest's bytes.</param>
public sealed record PushedTag(string Tag, string Digest, int Size);
