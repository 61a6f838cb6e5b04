using SwarmNet.Bpf;
using SwarmNet.Netlink.Route;
using SwarmNet.Netlink.Route.TrafficControl;
using SwarmNet.Overlay.Networks;

namespace SwarmNet.Overlay.Policy;

/// <summary>The tc filters on both hooks of a guarded port. They keep their programs loaded, whatever becomes of this process.</summary>
internal static class PolicyFilters
{
    private const string Name = "swarmnet_policy";

    public static bool AreOn(Rtnetlink links, int link) =>
        links.GetFilters(link, TcHandle.ClsactEgress).Any(static filter => filter is BpfFilter { Name: Name });

    public static bool Run(Rtnetlink links, int link, BpfProgram fromEndpoint, BpfProgram toEndpoint)
    {
        return Runs(TcHandle.ClsactIngress, fromEndpoint) && Runs(TcHandle.ClsactEgress, toEndpoint);

        bool Runs(TcHandle hook, BpfProgram program) =>
            links.GetFilters(link, hook).Any(filter => filter is BpfFilter bpf && bpf.ProgramId == program.Id);
    }

    public static void Set(Rtnetlink links, int link, BpfProgram fromEndpoint, BpfProgram toEndpoint) =>
        NetworkKernel.ExecuteWhereLinksRemain(links, new RtnetlinkBatch()
            .ReplaceQdisc(new ClsactQdisc { Link = link })
            .ReplaceFilter(Of(link, TcHandle.ClsactEgress) with { Program = toEndpoint.Descriptor })
            .ReplaceFilter(Of(link, TcHandle.ClsactIngress) with { Program = fromEndpoint.Descriptor }));

    public static void Remove(Rtnetlink links, int link)
    {
        foreach (TcHandle hook in (TcHandle[])[TcHandle.ClsactIngress, TcHandle.ClsactEgress])
        {
            if (links.GetFilters(link, hook).Any(static filter => filter is BpfFilter { Name: Name }))
            {
                NetworkKernel.ExecuteWhereLinksRemain(links, new RtnetlinkBatch().DeleteFilter(Of(link, hook), ignoreMissing: true));
            }
        }
    }

    // The fast path's filter has handle 1, and priority 2 in a guarded network.
    private static BpfFilter Of(int link, TcHandle hook) => new() { Link = link, Parent = hook, Priority = 1, Handle = 2, Name = Name };
}
