using System.ComponentModel;

namespace SwarmNet.Dns;

/// <summary>What to do with a query.</summary>
[Obsolete("Use DnsResponder with a DnsZone.")]
[EditorBrowsable(EditorBrowsableState.Never)]
public enum DnsOutcome
{
    /// <summary>Send the response that was written.</summary>
    Respond,

    /// <summary>Ask the upstream servers.</summary>
    Forward,

    /// <summary>Nothing.</summary>
    Ignore,
}
