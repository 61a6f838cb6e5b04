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
    public static bool Runs(Rtnetlink links, int link, BpfProgram program) =>
        links.GetFilters(link, TcHandle.ClsactIngress).Any(filter => filter is BpfFilter bpf && bpf.ProgramId == program.Id);

    public static void Set(Rtnetlink links, int link, BpfProgram program) => NetworkKernel.ExecuteWhereLinksRemain(
        links,
        new RtnetlinkBatch().ReplaceQdisc(new ClsactQdisc { Link = link }).ReplaceFilter(Of(link) with { Program = program.Descriptor }));

    /// <summary>The queueing discipline stays: the link would drop packets while it is removed.</summary>
    public static void Remove(Rtnetlink links, int link)
    {
        if (links.GetFilters(link, TcHandle.ClsactIngress).Count > 0)
        {
            NetworkKernel.ExecuteWhereLinksRemain(links, new RtnetlinkBatch().DeleteFilter(Of(link), ignoreMissing: true));
        }
    }

    private static BpfFilter Of(int link) =>
        new() { Link = link, Parent = TcHandle.ClsactIngress, Priority = 1, Handle = 1, Name = "swarmnet" };
}
