namespace SwarmNet.Raft;

/// <summary>A write would exceed <see cref="RaftDictionary.MaxTotalBytes"/>, and has changed nothing.</summary>
public sealed class RaftDictionaryFullException : RaftException
{
    internal RaftDictionaryFullException()
        : base($"The dictionary would exceed its limit of {RaftDictionary.MaxTotalBytes >> 20} MiB; remove some entries.")
    {
    }
}
