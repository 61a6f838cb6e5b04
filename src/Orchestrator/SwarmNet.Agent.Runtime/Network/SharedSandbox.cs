using SwarmNet.Engine.Networks;
using SwarmNet.Linux;
using SwarmNet.Overlay.Balancing;

namespace SwarmNet.Agent.Network;

/// <summary>What the attachments of one person's container have in common: its namespace, and one balancer for the services of all their networks.</summary>
internal sealed class SharedSandbox(LentSandbox lent) : IDisposable
{
    public LentSandbox Lent { get; } = lent;

    public NetworkNamespace Namespace { get; } = NetworkNamespace.Open(lent.NamespacePath);

    /// <summary>The network's id by the task's.</summary>
    public Dictionary<string, string> Attachments { get; } = new(StringComparer.Ordinal);

    /// <summary>Also those whose attachment is not adopted yet: connections to their services go on while the daemon starts.</summary>
    public List<string> NetworkIds { get; } = [.. lent.NetworkIds];

    /// <summary>Null before its first overlay network.</summary>
    public IServiceBalancer? Balancer { get; set; }

    /// <summary>An attachment has ended. False when it was the last: then nothing of the swarm is left in the container, and this is disposed.</summary>
    public bool Leave(string taskId)
    {
        Attachments.Remove(taskId, out var networkId);
        NetworkIds.Remove(networkId!);
        if (Attachments.Count > 0)
        {
            return true;
        }

        Lent.ShowNames([]);
        Balancer?.Delete();
        Dispose();
        return false;
    }

    public void Dispose()
    {
        Balancer?.Dispose();
        Namespace.Dispose();
    }
}
