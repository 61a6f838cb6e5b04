namespace SwarmNet.Overlay.Policy;

/// <summary>What happens to a connection that no rule allows.</summary>
public enum PolicyMode
{
    /// <summary>It is allowed.</summary>
    Allow,

    /// <summary>It is allowed, and counted as a denial.</summary>
    Audit,

    /// <summary>Its packets are dropped and counted.</summary>
    Deny,
}
