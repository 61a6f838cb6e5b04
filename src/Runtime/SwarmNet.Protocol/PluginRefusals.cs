namespace SwarmNet.Protocol;

/// <summary>What Docker's swarm does with plugins other than volume plugins, and what to use instead.</summary>
public static class PluginRefusals
{
    /// <summary>For a mount of the type <c>cluster</c>, and a volume with a <c>ClusterVolumeSpec</c>.</summary>
    public const string ClusterVolumes = "cluster volumes (CSI) are not supported: use a volume plugin, "
        + "or let each node mount the shared storage, "
        + "as in --mount type=volume,source=data,target=/data,volume-opt=type=nfs,volume-opt=o=addr=SERVER,volume-opt=device=:/export";

    /// <summary>For a service of the runtime <c>plugin</c>.</summary>
    public const string PluginServices = "plugin services are not supported: install a volume plugin on each node with "
        + "'swarm plugin install', or run the program as a service with --mode global, "
        + "and with --privileged or --device where it needs the host";
}
