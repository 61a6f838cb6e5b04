using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Serf;

/// <summary>One step of <c>serf keys</c>. Its Lamport time and its id identify it.</summary>
internal sealed record KeyQuery(ulong Time, ulong Id, MemberAddress Source, string Operation, byte[] Key)
{
    public const string Install = "_serf_install-key";
    public const string Use = "_serf_use-key";
    public const string Remove = "_serf_remove-key";
    public const string List = "_serf_list-keys";

    /// <summary>So many fit the answer to <see cref="List"/>.</summary>
    public const int MaxKeys = 16;

    /// <exception cref="ArgumentException">The ring does not allow it.</exception>
    public Keyring ApplyTo(Keyring ring) => Operation switch
    {
        Install => ring.With(Key) is { Count: <= MaxKeys } larger
            ? larger
            : throw new ArgumentException($"This member holds at most {MaxKeys} keys; remove one first."),
        Use => ring.WithPrimary(Key),
        Remove => ring.Without(Key),
        _ => ring,
    };
}
