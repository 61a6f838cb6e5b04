namespace SwarmNet.Overlay.Policy;

/// <summary>Where a <see cref="PolicyProgram"/> runs.</summary>
internal enum PolicyHook
{
    /// <summary>The port's ingress hook, for what the endpoint sends.</summary>
    FromEndpoint,

    /// <summary>The port's egress hook.</summary>
    ToEndpoint,

    /// <summary>A tail call of the fast path, which skips the egress hook. The port is in <c>cb[0]</c>, and the program delivers.</summary>
    Delivery,
}
