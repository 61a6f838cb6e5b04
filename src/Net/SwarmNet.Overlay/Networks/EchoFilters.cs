using System.Net;
using SwarmNet.Bpf;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;
using SwarmNet.Netlink.Route.TrafficControl;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Networks;

/// <summary>
/// The tc filters that answer pings of VIPs on a network's ports. They come last, so a packet that the policy denies or the fast path
/// carries never reaches them. Not thread-safe; its owner locks.
/// </summary>
internal sealed class EchoFilters(Rtnetlink links)
{
    private const string Name = "swarmnet_echo";

    // By the namespace's cookie too: an address may pass to a new endpoint before the old one has let go.
    private readonly Dictionary<(ulong Namespace, IPAddress Address), BpfProgram> _programs = [];

    /// <summary>Runs a program on the endpoint's port, or none. The program must stay open until <see cref="Release"/>.</summary>
    public void Set(VethPair pair, BpfProgram? program)
    {
        Release(pair.Target, pair.Address);
        using Rtnetlink targetSide = Rtnetlink.Open(pair.Target);
        if (pair.FindEnd(links, targetSide) is not null && links.FindLink(pair.PortName) is { } port)
        {
            if (program is not null)
            {
                Attach(port.Index, program);
            }
            else if (Find(port.Index) is not null)
            {
                NetworkKernel.ExecuteWhereLinksRemain(links, new RtnetlinkBatch().DeleteFilter(Of(port.Index), ignoreMissing: true));
            }
        }

        if (program is not null)
        {
            _programs.Add((pair.Target.Cookie, pair.Address), program);
        }
    }

    /// <summary>The filter stays, and is no longer repaired.</summary>
    public void Release(NetworkNamespace target, IPAddress address) => _programs.Remove((target.Cookie, address));

    /// <summary>Follows the repair of the pair. That a new port lacks its filter is no finding of its own.</summary>
    public void Repair(VethPair pair, List<Repair> repairs)
    {
        if (_programs.Count == 0 || !_programs.TryGetValue((pair.Target.Cookie, pair.Address), out BpfProgram? program)
            || links.FindLink(pair.PortName) is not { } port || Find(port.Index)?.ProgramId == program.Id)
        {
            return;
        }

        if (repairs.Count == 0)
        {
            repairs.Add(new Repair($"filter {Name} on {port.Name}", "was missing"));
        }

        if (!pair.IsInspection)
        {
            Attach(port.Index, program);
        }
    }

    // The policy's filter has priority 1, and the fast path's 1 or 2.
    private static BpfFilter Of(int link) => new() { Link = link, Parent = TcHandle.ClsactIngress, Priority = 3, Handle = 1, Name = Name };

    private BpfFilter? Find(int link) =>
        links.GetFilters(link, TcHandle.ClsactIngress).OfType<BpfFilter>().FirstOrDefault(static filter => filter.Name == Name);

    private void Attach(int link, BpfProgram program) => NetworkKernel.ExecuteWhereLinksRemain(
        links,
        new RtnetlinkBatch().ReplaceQdisc(new ClsactQdisc { Link = link }).ReplaceFilter(Of(link) with { Program = program.Descriptor }));
}
