namespace SwarmNet.Protocol;

/// <summary>A published port of a service.</summary>
public sealed partial class PortConfig
{
    /// <summary>Whether it is open on some addresses only, or to some clients only.</summary>
    public bool IsScoped => HostIps.Count + Clients.Count > 0;
}
