using System.Net.Sockets;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Overlay.Balancing;

namespace SwarmNet.Overlay.Mesh;

/// <summary>Which tracked flows a change of the published ports makes void.</summary>
/// <param name="plan">The change.</param>
/// <param name="state">What is in force after it.</param>
/// <param name="family">Of the mesh.</param>
internal sealed class MeshFlows(BalancePlan plan, IReadOnlyDictionary<ulong, FrontendState> state, AddressFamily family)
{
    private const byte TcpProtocol = 6, UdpProtocol = 17;
    private const uint Translated = ConntrackStatus.SourceNat | ConntrackStatus.DestinationNat;

    private readonly ulong[] _ranges = [.. state.Keys.Concat(plan.Result.Keys).Where(static id => PortFrontend.Of(id).IsRange).Distinct()];

    /// <summary>
    /// Flows to backends that left: of UDP, which has no connections, at once; others when the backend is not even drained any more.
    /// And flows that began before their port was published, which would never be translated.
    /// </summary>
    /// <param name="socket">The host's.</param>
    /// <param name="listTranslated">Lists the flows with a translated destination, where no others are needed.</param>
    public List<ConntrackFlow> Find(ConntrackSocket socket, Func<IReadOnlyList<ConntrackFlow>> listTranslated)
    {
        if (plan.LeavingTargets.Count + plan.GoneTargets.Count + plan.AddedTiers.Count == 0)
        {
            return [];
        }

        var gone = plan.LeavingTargets.Concat(plan.GoneTargets).Select(static pair => (uint)(pair.Target >> 16)).ToHashSet();
        var filters = new List<ConntrackFilter>(2);
        if (gone.Count > 0)
        {
            filters.Add(new ConntrackFilter { StatusSet = ConntrackStatus.DestinationNat });
        }

        if (plan.AddedTiers.Count > 0)
        {
            filters.Add(new ConntrackFilter { Protocol = UdpProtocol, StatusClear = Translated });
            filters.Add(new ConntrackFilter { Protocol = TcpProtocol, StatusClear = Translated | ConntrackStatus.SeenReply });
        }

        // Its owner's lock keeps a backend from coming back before they are forgotten.
        List<ConntrackFlow> flows = [.. plan.AddedTiers.Count == 0 ? listTranslated() : socket.GetFlows([.. filters])];
        flows.RemoveAll(flow => flow.Original.Destination.AddressFamily != family
            || !((flow.Status & ConntrackStatus.DestinationNat) != 0 ? IsOrphan(flow, gone) : IsUntranslated(flow)));
        return flows;
    }

    /// <summary>
    /// Flows to published ports that have had no answer. A flow keeps what its first packet was given, so one that began while rules
    /// were missing would stay dead. Forgetting any other costs its client at most one repeated packet.
    /// </summary>
    public static List<ConntrackFlow> FindUnanswered(ConntrackSocket socket, IReadOnlyList<PublishedPort> ports, AddressFamily family)
    {
        HashSet<(byte, int)> published =
        [
            .. from port in ports
               from number in Enumerable.Range(port.Port, port.LastPort - port.Port + 1)
               select (MeshWishes.Number(port.Protocol), number),
        ];
        var unanswered = new ConntrackFilter { StatusClear = ConntrackStatus.SeenReply };
        return published.Count == 0 ? [] : [.. socket.SelectFlows<ConntrackFlow>(unanswered, IsPublished)];

        bool IsPublished(in ConntrackFlowView view, out ConntrackFlow flow)
        {
            bool isEgress = (view.Status & Translated) == ConntrackStatus.SourceNat;
            bool isOurs = !isEgress && published.Contains((view.Original.Protocol, view.Original.DestinationPort));
            flow = isOurs ? view.ToFlow() : default;
            return isOurs && flow.Original.Destination.AddressFamily == family;
        }
    }

    private bool IsOrphan(in ConntrackFlow flow, HashSet<uint> gone)
    {
        if (flow.Original.Protocol is not (6 or UdpProtocol or 132) || !gone.Contains(MeshAddress.ServerOf(flow.Reply.Source)))
        {
            return false;
        }

        ulong target = ((ulong)MeshAddress.ServerOf(flow.Reply.Source) << 16) | flow.Reply.SourcePort;
        bool isTouched = false;
        foreach (ulong frontend in Covering(flow.Original))
        {
            // The target of a range is noted with the range's first port.
            PortFrontend port = PortFrontend.Of(frontend);
            ulong noted = port.IsRange ? (target & ~0xfffful) | port.Port : target;
            if (state.TryGetValue(frontend, out FrontendState? inForce)
                && (inForce.Slots.Contains(noted) || (flow.Original.Protocol != UdpProtocol && inForce.Drained.Contains(noted))))
            {
                return false;
            }

            isTouched |= plan.Result.ContainsKey(frontend);
        }

        return isTouched;
    }

    private bool IsUntranslated(in ConntrackFlow flow)
    {
        foreach (ulong frontend in Covering(flow.Original))
        {
            if (plan.AddedTiers.Exists(added => added.Frontend == frontend))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Frontends that are, or were, for a destination.</summary>
    private IEnumerable<ulong> Covering(ConntrackTuple original)
    {
        uint address = family == AddressFamily.InterNetwork ? original.Destination.ToUInt32() : 0;
        yield return new PortFrontend(address, original.Protocol, original.DestinationPort).Id;
        yield return new PortFrontend(0, original.Protocol, original.DestinationPort).Id;
        foreach (ulong range in _ranges)
        {
            if (PortFrontend.Of(range).Covers(address, original.Protocol, original.DestinationPort))
            {
                yield return range;
            }
        }
    }
}
