using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using SwarmNet.Linux;
using Tmds.Linux;
using static SwarmNet.Netlink.Route.LinkConstants;

namespace SwarmNet.Netlink.Route;

/// <summary>
/// A link whose wire is this program. The kernel makes these by ioctl(2) and not by netlink; addresses, routes and all else are set as for any link.
/// </summary>
public sealed class TunDevice : IDisposable
{
    private const int NameBytes = 16;

    [SuppressMessage("Usage", "CA1816", Justification = "The garbage collector must not delete the link by closing its file.")]
    private TunDevice(string name, SafeFileHandle file)
    {
        (Name, Packets) = (name, new FileStream(file, FileAccess.ReadWrite, bufferSize: 0));
        GC.SuppressFinalize(file);
        GC.SuppressFinalize(Packets);
    }

    /// <summary>Name of the link.</summary>
    public string Name { get; }

    /// <summary>
    /// Without a buffer: one read gives one packet that the kernel sent by the link, one write is one that it receives. A read blocks its thread until there
    /// is a packet or the link is deleted.
    /// </summary>
    public FileStream Packets { get; }

    /// <summary>Makes the link in <paramref name="ns"/>, or in the namespace of the process, or opens the one of that name. A new one is down.</summary>
    /// <exception cref="LinuxException">EBUSY: it is open and has one queue. EINVAL: the name is that of a link of another kind.</exception>
    public static unsafe TunDevice Open(TunOptions options, NetworkNamespace? ns = null)
    {
        var request = new LibCExtras.ifreq_flags
        {
            ifr_flags = (short)((options.IsTap ? IFF_TAP : IFF_TUN) | (options.HasPacketInfo ? 0 : IFF_NO_PI)
                | (options.HasVnetHeader ? IFF_VNET_HDR : 0) | (options.IsMultiQueue ? IFF_MULTI_QUEUE : 0)),
        };
        if (!Encoding.UTF8.TryGetBytes(options.Name, new Span<byte>(request.ifr_name, NameBytes - 1), out _))
        {
            throw new ArgumentException($"The name of a link has at most {NameBytes - 1} bytes, not '{options.Name}'.", nameof(options));
        }

        // The link lives where the device file was opened.
        using FileDescriptor file = ns is null ? OpenFile() : ns.Run(OpenFile);
        Control(TUNSETIFF, &request, "open");
        if (options.Owner is { } owner)
        {
            Control(TUNSETOWNER, (void*)owner, "set the owner of");
        }

        if (options.Group is { } group)
        {
            Control(TUNSETGROUP, (void*)group, "set the group of");
        }

        // Last, so that a failure leaves no link behind.
        if (options.IsPersistent)
        {
            Control(TUNSETPERSIST, (void*)1, "keep");
        }

        string name = Encoding.UTF8.GetString(MemoryMarshal.CreateReadOnlySpanFromNullTerminated(request.ifr_name));
        return new TunDevice(name, new SafeFileHandle(file.Release(), ownsHandle: true));

        void Control(int command, void* argument, string verb)
        {
            if (LibC.ioctl(file.Number, command, argument) != 0)
            {
                Errno errno = LinuxException.LastErrno;
                throw new LinuxException($"{verb} {(options.IsTap ? "tap" : "tun")} link {options.Name}", errno);
            }
        }
    }

    /// <summary>Closes it; the link goes unless it is persistent or open elsewhere.</summary>
    public void Dispose() => Packets.Dispose();

    private static FileDescriptor OpenFile() => FileDescriptor.Open("/dev/net/tun", LibC.O_RDWR);
}
