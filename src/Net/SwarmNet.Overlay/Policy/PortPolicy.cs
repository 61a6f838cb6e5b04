using SwarmNet.Bpf;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Overlay.Policy;

/// <summary>What an overlay network or a gateway knows of the policy on its ports.</summary>
/// <param name="BeforeUp">Called with a port that is down, such as a new one, before it can carry a packet.</param>
/// <param name="Delivery">The program for <see cref="PolicyHook.Delivery"/>; null for a gateway.</param>
internal sealed record PortPolicy(Action<VethPair, LinkEntry> BeforeUp, BpfProgram? Delivery);
