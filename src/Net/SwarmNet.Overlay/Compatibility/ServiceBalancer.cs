using System.Runtime.CompilerServices;
using SwarmNet.Linux;

namespace SwarmNet.Overlay.Balancing;

public static partial class ServiceBalancer
{
    /// <summary>Opens the nf_tables or IPVS balancer of a namespace.</summary>
    [Obsolete("Use the overload with optional parameters.")]
    [OverloadResolutionPriority(-1)]
    public static IServiceBalancer Open(NetworkNamespace ns, BalancerKind? kind = null) => Open(ns, kind, hooks: null);
}
