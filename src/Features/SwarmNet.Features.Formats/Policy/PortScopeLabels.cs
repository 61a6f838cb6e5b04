namespace SwarmNet.Features.PortScopes;

/// <summary>The names of the labels that restrict published ports.</summary>
internal static class PortScopeLabels
{
    public const string HostIp = "swarmnet.host-ip";
    public const string AllowFrom = "swarmnet.allow-from";
}
