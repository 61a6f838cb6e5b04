namespace SwarmNet.Netlink.Conntrack;

/// <summary>Takes what is needed of a flow, whose bytes are valid during the call; false skips it. May be called again for the same flow.</summary>
public delegate bool ConntrackSelector<T>(in ConntrackFlowView flow, out T value);
