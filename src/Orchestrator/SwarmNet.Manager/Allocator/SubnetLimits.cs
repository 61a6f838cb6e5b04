using System.Net;

namespace SwarmNet.Manager.Allocator;

/// <summary>What the choice of a subnet must mind beside other networks. Of both families.</summary>
/// <param name="Barred">No subnet is chosen that meets one of these.</param>
/// <param name="Avoided">Nor one of these, while another is to be had: the widest are given up first.</param>
/// <param name="Remedy">What else helps when the pools are used up.</param>
public sealed record SubnetLimits(IReadOnlyList<IPNetwork> Barred, IReadOnlyList<IPNetwork> Avoided, string? Remedy = null);
