using System.Net.Sockets;
using SwarmNet.Bpf;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Networks;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>
/// BPF programs that carry unicast IPv4 traffic between endpoints of one host, and between an endpoint and the uplink, past bridge, VXLAN
/// device, routing and netfilter. One per host; a network takes part through <see cref="OverlayNetwork.UseFastPath"/>. Thread-safe.
/// </summary>
/// <remarks>
/// <para>For tunnels it is a cache of what the kernel has just done. A packet that the kernel has sent to a remote endpoint, or accepted
/// from a tunnel end, starts a short lease for those that follow. Firewall rules, the tunnel guard, routes, neighbours and path MTUs
/// therefore stay in force, at most one <see cref="FastPathOptions.Lease"/> late. Rules that count, limit or mark see only a sample.</para>
/// <para>The uplink's programs end with this object or its process, and the kernel's path then carries the tunnels again.</para>
/// </remarks>
public sealed class FastPath : IDisposable
{
    private static readonly Lazy<string?> _whyNot = new(FastPathSelfTest.Run);

    private readonly Lock _lock = new();
    private readonly List<BpfProgram> _programs = [];
    private readonly List<BpfLink> _attachments = [];
    private LinkEntry? _uplink;

    private FastPath(FastPathOptions options) => (Options, Maps) = (options, new FastPathMaps());

    /// <summary>Why this kernel cannot run it; null when it can. The first call runs a self-test in namespaces of its own.</summary>
    public static string? WhyNot => _whyNot.Value;

    /// <summary>The host that it serves.</summary>
    public FastPathOptions Options { get; }

    /// <summary>The link on which tunnels are accelerated; null unless an Ethernet link has the tunnel end's IPv4 address.</summary>
    public string? Uplink => _uplink?.Name;

    internal FastPathMaps Maps { get; }

    /// <summary>The program for the host's end of every transit link.</summary>
    internal BpfProgram Send => _programs[0];

    /// <summary>The program for the network's end of every transit link.</summary>
    internal BpfProgram Deliver => _programs[1];

    /// <summary>Loads the programs and attaches them to the uplink.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The lease is out of range.</exception>
    /// <exception cref="OverlayException">The kernel cannot run them; the message says why.</exception>
    public static FastPath Open(FastPathOptions options)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Lease, TimeSpan.FromMilliseconds(10));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.Lease, TimeSpan.FromMinutes(1));
        return WhyNot is { } reason ? throw new OverlayException($"The fast path cannot be used: {reason}.") : OpenUntested(options);
    }

    /// <summary>Follows the tunnel end's address to another link, attaches what was detached, and removes old leases.</summary>
    /// <param name="inspectOnly">Change nothing.</param>
    /// <returns>What was different. That the host has another uplink than before is no repair.</returns>
    /// <exception cref="OverlayException">The kernel refuses.</exception>
    public IReadOnlyList<Repair> Repair(bool inspectOnly = false) => Explained<IReadOnlyList<Repair>>(() =>
    {
        lock (_lock)
        {
            LinkEntry? uplink = FindUplink();
            bool hasMoved = uplink?.Index != _uplink?.Index;
            bool isDetached = _attachments.Exists(static attachment => !attachment.IsAttached);
            if (!inspectOnly)
            {
                Maps.RemoveExpired();
                if (hasMoved || isDetached)
                {
                    Attach(uplink);
                }
            }

            return isDetached && !hasMoved ? [new Repair($"fast path on {uplink!.Name}", "was detached")] : [];
        }
    });

    /// <summary>Detaches the uplink's programs. Dispose the networks first, or take them off it.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            Attach(null);
            _programs.ForEach(static program => program.Dispose());
            Maps.Dispose();
        }
    }

    internal static FastPath OpenUntested(FastPathOptions options) => Explained(() =>
    {
        var path = new FastPath(options);
        try
        {
            path._programs.Add(Load(HostPrograms.Send(), "fast_send"));
            path._programs.Add(Load(NetworkPrograms.FromHost(), "fast_host"));
            if (options.LocalVtep.AddressFamily == AddressFamily.InterNetwork)
            {
                BpfAssembler receive = HostPrograms.Receive(path.Maps, options.LocalVtep, options.Port);
                path._programs.Add(Load(receive, "fast_receive", BpfAttachType.TcxIngress));
                path._programs.Add(Load(HostPrograms.Learn(path.Maps, options.Port, options.Lease), "fast_learn", BpfAttachType.TcxEgress));
            }

            path.Attach(path.FindUplink());
            return path;
        }
        catch
        {
            path.Dispose();
            throw;
        }
    });

    internal static BpfProgram Load(BpfAssembler code, string name, BpfAttachType hook = default) =>
        BpfProgram.Load(BpfProgramType.SchedCls, code, hook, name);

    internal static T Explained<T>(Func<T> step)
    {
        try
        {
            return step();
        }
        catch (BpfException e)
        {
            throw new OverlayException(e.Message, e);
        }
    }

    /// <summary>Loopback has an address of zeros; tunnels and point-to-point links have no Ethernet address.</summary>
    private LinkEntry? FindUplink()
    {
        using Rtnetlink links = Rtnetlink.Open(Options.HostNamespace);
        return Options.LocalVtep.AddressFamily == AddressFamily.InterNetwork
            && links.GetAddresses().FirstOrDefault(entry => entry.Address.Equals(Options.LocalVtep)) is { } address
            && links.FindLink(address.Link) is { Address: { } mac } link && mac != default ? link : null;
    }

    /// <summary>By tcx links, which need no queueing discipline on the owner's link and leave nothing behind.</summary>
    private void Attach(LinkEntry? uplink)
    {
        _attachments.ForEach(static attachment => attachment.Dispose());
        _attachments.Clear();
        _uplink = null;
        NetworkNamespace? host = Options.HostNamespace;
        foreach (BpfProgram program in uplink is null ? [] : _programs.Skip(2))
        {
            _attachments.Add(program.AttachToInterface(uplink!.Index, host));
        }

        _uplink = uplink;
    }
}
