namespace SwarmNet.Features;

/// <summary>A feature that can also have parts on each node.</summary>
internal abstract class DaemonFeature : ManagerFeature
{
    /// <summary>New parts for one membership. They must do nothing, and hold nothing to dispose, before they are started.</summary>
    public virtual IEnumerable<INodePart> NodeParts(NodeHost host) => [];
}
