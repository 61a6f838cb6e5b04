namespace SwarmNet.Overlay.Mesh;

/// <summary>How long a host will track a published connection that begins now, once it has ended.</summary>
public enum TimeWaitMode
{
    /// <summary>As long as any other connection.</summary>
    Host,

    /// <summary>For 10 s, because the load would fill the table otherwise.</summary>
    Shortened,

    /// <summary>As long as any other, under any load: the kernel lacks CONFIG_NF_CONNTRACK_TIMEOUT or CONFIG_NFT_LIMIT.</summary>
    Unsupported,
}
