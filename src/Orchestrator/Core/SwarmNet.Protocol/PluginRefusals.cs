namespace SwarmNet.Protocol;

/// <summary>What Docker's swarm does by engine plugins, of which none run here, and what to use instead.</summary>
public static class PluginRefusals
{
    /// <summary>For a mount of the type <c>cluster</c>, and a volume with a <c>ClusterVolumeSpec</c>.</summary>
    public const string ClusterVolumes = "cluster volumes (CSI) are not supported, for no engine plugins run here: let each node mount the shared storage, "
        + "as in --mount type=volume,source=data,target=/data,volume-opt=type=nfs,volume-opt=o=addr=SERVER,volume-opt=device=:/export";

    /// <summary>For a service of the runtime <c>plugin</c>.</summary>
    public const string PluginServices = "plugin services are not supported, for no engine plugins run here: run the program on each node as a service with --mode global, "
        + "and with --privileged or --device where it needs the host";
}
