using System.Net;
using System.Runtime.CompilerServices;
using SwarmNet.Linux;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Gateway;

public sealed partial class HostGateway
{
    /// <summary>Attaches a namespace that is isolated from the other attached namespaces, and returns its address.</summary>
    [Obsolete("Use the overload with optional parameters.")]
    [OverloadResolutionPriority(-1)]
    public IPAddress Attach(NetworkNamespace target, string interfaceName) => Attach(target, interfaceName, isOpen: false);

    /// <summary>Repairs the attachment of an isolated namespace, and returns the differences that it found.</summary>
    [Obsolete("Use the overload with optional parameters.")]
    [OverloadResolutionPriority(-1)]
    public IReadOnlyList<Repair> RepairAttached(
        NetworkNamespace target, string interfaceName, IPAddress address, bool inspectOnly = false) =>
        RepairAttached(target, interfaceName, address, inspectOnly, isOpen: false);
}
