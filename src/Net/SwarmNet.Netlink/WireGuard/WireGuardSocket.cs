using System.Diagnostics.CodeAnalysis;
using SwarmNet.Linux;
using SwarmNet.Netlink.Generic;
using SwarmNet.Netlink.Route;
using static SwarmNet.Netlink.WireGuard.WireGuardConstants;

namespace SwarmNet.Netlink.WireGuard;

/// <summary>
/// Keys and peers of the WireGuard links of one namespace (wg(8)); the links are made from a <see cref="WireGuardSpec"/>. Changes go through a
/// <see cref="WireGuardBatch"/>. Thread-safe; calls block while the kernel works.
/// </summary>
public sealed class WireGuardSocket : IDisposable
{
    private readonly GenericNetlink _socket;

    private WireGuardSocket(GenericNetlink socket, GenericFamily family) => (_socket, Family) = (socket, family);

    /// <summary>The kernel's WireGuard, for <see cref="WireGuardBatch"/>.</summary>
    public GenericFamily Family { get; }

    /// <summary>Opens a socket in <paramref name="ns"/>, or in the namespace of the process.</summary>
    /// <exception cref="NetlinkException">EPROTONOSUPPORT: the kernel has no WireGuard.</exception>
    public static WireGuardSocket Open(NetworkNamespace? ns = null) => TryOpen(ns, out WireGuardSocket? socket)
        ? socket
        : throw new NetlinkException("open WireGuard", Errno.EPROTONOSUPPORT, "this kernel has no WireGuard: it needs CONFIG_WIREGUARD (module wireguard)");

    /// <summary>As <see cref="Open"/>; false when the kernel has no WireGuard. A kernel that has it as a module loads it now.</summary>
    public static bool TryOpen(NetworkNamespace? ns, [NotNullWhen(true)] out WireGuardSocket? socket)
    {
        socket = GenericNetlink.OpenFamily(WG_GENL_NAME, ns) is var (generic, family) ? new WireGuardSocket(generic, family) : null;
        return socket is not null;
    }

    /// <summary>An empty batch for this socket.</summary>
    public WireGuardBatch NewBatch(int capacityBytes = 4096) => new(Family, capacityBytes);

    /// <summary>Sends all changes; throws the first refusal as <see cref="NetlinkException"/> after trying all.</summary>
    public void Execute(WireGuardBatch batch) => _socket.Execute(batch);

    /// <summary>Sends all changes; true when none was refused, else see <see cref="NetlinkBatch.Failures"/>.</summary>
    public bool TryExecute(WireGuardBatch batch) => _socket.TryExecute(batch);

    /// <summary>Settings and peers of a link, secrets included.</summary>
    /// <exception cref="NetlinkException">ENODEV: there is no such link. EOPNOTSUPP: it is of another kind.</exception>
    public WireGuardDevice GetDevice(LinkRef link)
    {
        var request = new NetlinkWriter(64);
        request.BeginMessage(Family.Id, NetlinkFlags.Request | NetlinkFlags.Dump, NetlinkSocket.NextSequence());
        WireGuardCodec.WriteStart(request, WG_CMD_GET_DEVICE, link);
        request.EndMessage();
        string operation = $"get WireGuard device {link}";
        List<WireGuardDevice?> parts = _socket.Query<WireGuardDevice?>(request, WireGuardCodec.ReadPart, operation, WireGuardCodec.Schema);
        return parts.Count > 0 && !parts.Contains(null)
            ? WireGuardCodec.Join(parts!)
            : throw new NetlinkException(operation, Errno.EPROTO, "the kernel's answer could not be read");
    }

    /// <inheritdoc/>
    public void Dispose() => _socket.Dispose();
}
