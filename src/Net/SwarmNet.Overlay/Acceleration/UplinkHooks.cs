using SwarmNet.Bpf;
using SwarmNet.Bpf.Programs;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Route;
using SwarmNet.Netlink.Route.TrafficControl;
using SwarmNet.Overlay.Networks;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>
/// The fast path's two programs on an uplink, of tunnels or of clients. They are tcx links where the kernel has those, which leave
/// nothing behind. Otherwise they are tc filters, which outlive a killed process until the next one replaces or removes them.
/// Not thread-safe.
/// </summary>
internal sealed class UplinkHooks : IDisposable
{
    private const string FilterName = "swarmnet_uplink";

    // Behind the filters of the link's owner, which so keep their say.
    private const ushort TunnelPriority = 0xfff0, MeshPriority = 0xfff1;

    private readonly Rtnetlink _links;
    private readonly List<BpfLink> _attachments = [];
    private readonly List<(TcHandle Hook, int ProgramId)> _filters = [];

    private UplinkHooks(FastPath path, LinkEntry link, ushort priority, PacketProgram ingress, PacketProgram egress)
    {
        (Link, _links) = (link, Rtnetlink.Open(path.Options.HostNamespace));
        try
        {
            string prefix = priority == MeshPriority ? "mesh" : "fast";
            using BpfProgram receive = FastPath.Load(ingress, $"{prefix}_receive", BpfAttachType.TcxIngress);
            using BpfProgram learn = FastPath.Load(egress, $"{prefix}_learn", BpfAttachType.TcxEgress);
            if (path.Features.HasTcx)
            {
                _attachments.Add(receive.AttachToInterface(link.Index, path.Options.HostNamespace));
                _attachments.Add(learn.AttachToInterface(link.Index, path.Options.HostNamespace));
            }
            else
            {
                EnsureClsact();
                SetFilter(TcHandle.ClsactIngress, receive, priority, path.Options.Port);
                SetFilter(TcHandle.ClsactEgress, learn, priority, path.Options.Port);
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public LinkEntry Link { get; }

    public bool AreAttached => _attachments.TrueForAll(static link => link.IsAttached) && OwnFilters().Count == _filters.Count;

    /// <exception cref="OverlayException">The link has a queueing discipline that leaves no room for the filters.</exception>
    public static UplinkHooks ForTunnels(FastPath path, LinkEntry link)
    {
        int linkHeader = link.Address is null ? 0 : EthernetHeader.Length;
        return new(path, link, TunnelPriority, new ReceiveProgram(path, linkHeader), new LearnProgram(path, linkHeader));
    }

    /// <inheritdoc cref="ForTunnels"/>
    public static UplinkHooks ForMesh(FastPath path, LinkEntry link) =>
        new(path, link, MeshPriority, new TranslateProgram(path, isReply: false), new LearnReplyProgram(path));

    /// <summary>
    /// An Ethernet link, or one that takes bare IP packets and needs no route to send them. Loopback has an address of zeros.
    /// </summary>
    public static bool Suits(LinkEntry link) => link.Address is { } mac ? mac != default : link.Kind is "wireguard" or "tun";

    /// <summary>Removes the filters for the tunnels on a port from every link, whoever has added them.</summary>
    public static void RemoveAll(NetworkNamespace? host, ushort port)
    {
        using Rtnetlink links = Rtnetlink.Open(host);
        Remove(
            links,
            from qdisc in Qdiscs().OfType<ClsactQdisc>()
            from hook in (TcHandle[])[TcHandle.ClsactIngress, TcHandle.ClsactEgress]
            from filter in links.GetFilters(qdisc.Link, hook).OfType<BpfFilter>()
            where filter.Name == FilterName && filter.Handle == port
            select filter);

        IReadOnlyList<Qdisc> Qdiscs()
        {
            try
            {
                return links.GetQdiscs();
            }
            catch (NetlinkException e) when (KernelSupport.IsUnsupported(e.Errno))
            {
                // A kernel without traffic control.
                return [];
            }
        }
    }

    /// <summary>The qdisc stays: the link would drop packets while it is removed, and again when the next process adds it.</summary>
    public void Dispose()
    {
        using (_links)
        {
            _attachments.ForEach(static attachment => attachment.Dispose());
            Remove(_links, OwnFilters());
        }
    }

    private static void Remove(Rtnetlink links, IEnumerable<BpfFilter> filters)
    {
        foreach (BpfFilter filter in filters.ToList())
        {
            NetworkKernel.ExecuteWhereLinksRemain(links, new RtnetlinkBatch().DeleteFilter(filter, ignoreMissing: true));
        }
    }

    private List<BpfFilter> OwnFilters() =>
    [
        .. from own in _filters
           from filter in _links.GetFilters(Link.Index, own.Hook).OfType<BpfFilter>()
           where filter.ProgramId == own.ProgramId
           select filter,
    ];

    private void EnsureClsact()
    {
        Qdisc? found = _links.GetQdiscs(Link.Index).FirstOrDefault(static qdisc => qdisc.Parent == TcHandle.Ingress);
        if (found is null)
        {
            _links.Execute(new RtnetlinkBatch().AddQdisc(new ClsactQdisc { Link = Link.Index }));
        }
        else if (found is not ClsactQdisc)
        {
            throw new OverlayException($"{Link.Name} has an ingress qdisc, and this kernel lacks tcx: replace that qdisc with clsact.");
        }
    }

    private void SetFilter(TcHandle hook, BpfProgram program, ushort priority, ushort port)
    {
        _links.Execute(new RtnetlinkBatch().ReplaceFilter(new BpfFilter
        {
            Link = Link.Index,
            Parent = hook,
            Priority = priority,
            Handle = port,
            Name = FilterName,
            Program = program.Descriptor,
        }));
        _filters.Add((hook, program.Id));
    }
}
