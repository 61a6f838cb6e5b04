namespace SwarmNet.Raft;

/// <summary>Whether another member belongs to this one's cluster.</summary>
internal enum Affiliation
{
    /// <summary>One of the two has no cluster ID, and the other member is not in this one's address book.</summary>
    Unknown,

    Same,

    Foreign,
}
