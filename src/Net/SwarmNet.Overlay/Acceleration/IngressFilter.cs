using SwarmNet.Bpf;
using SwarmNet.Netlink.Route;
using SwarmNet.Netlink.Route.TrafficControl;
using SwarmNet.Overlay.Networks;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>
/// The fast path's program on one of our own links. It is a tc filter, because attaching and detaching a tcx link each wait for an RCU
/// grace period with the lock of all links held. A link that goes meanwhile is no error.
/// </summary>
internal static class IngressFilter
{
    private const string Name = "swarmnet";

    public static bool Runs(Rtnetlink links, int link, BpfProgram program) =>
        links.GetFilters(link, TcHandle.ClsactIngress).Any(filter => filter is BpfFilter bpf && bpf.ProgramId == program.Id);

    /// <summary>In a guarded network it has priority 2, behind the policy's filter.</summary>
    public static void Set(Rtnetlink links, int link, BpfProgram program, bool isGuarded = false) => NetworkKernel.ExecuteWhereLinksRemain(
        links,
        new RtnetlinkBatch().ReplaceQdisc(new ClsactQdisc { Link = link })
            .ReplaceFilter(Of(link, isGuarded ? (ushort)2 : (ushort)1) with { Program = program.Descriptor }));

    /// <summary>The queueing discipline stays: the link would drop packets while it is removed.</summary>
    public static void Remove(Rtnetlink links, int link)
    {
        foreach (TcFilter own in links.GetFilters(link, TcHandle.ClsactIngress).Where(static filter => filter is BpfFilter { Name: Name }))
        {
            NetworkKernel.ExecuteWhereLinksRemain(links, new RtnetlinkBatch().DeleteFilter(Of(link, own.Priority), ignoreMissing: true));
        }
    }

    private static BpfFilter Of(int link, ushort priority) =>
        new() { Link = link, Parent = TcHandle.ClsactIngress, Priority = priority, Handle = 1, Name = Name };
}
