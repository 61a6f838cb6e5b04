using System.Net;
using System.Runtime.CompilerServices;
using SwarmNet.Linux;

namespace SwarmNet.Overlay.Balancing;

public abstract partial class DnsRedirect
{
    /// <summary>Name of the nf_tables table (family ip).</summary>
    [Obsolete("A redirection through SocketHooks has no table. Use Repair to inspect a redirection, and Delete to remove it.")]
    public const string TableName = NfTablesDnsRedirect.Table;

    /// <summary>Opens the nf_tables redirection of a namespace.</summary>
    [Obsolete("Use the overload with optional parameters.")]
    [OverloadResolutionPriority(-1)]
    public static DnsRedirect Open(NetworkNamespace ns) => Open(ns, hooks: null);

    /// <summary>Replaces the redirection, and deletes the tracked flows of the previous one.</summary>
    [Obsolete("Use the overload with optional parameters.")]
    [OverloadResolutionPriority(-1)]
    public void Set(IPAddress server, ushort udpPort, ushort tcpPort) => Set(server, udpPort, tcpPort, keepFlows: false);
}
