using Grpc.Core;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Session;

/// <summary>A node's part of a feature that talks to the manager of each session.</summary>
public interface ISessionFeature
{
    /// <summary>Adds to what the node tells the managers about itself.</summary>
    void Describe(NodeDescription description)
    {
    }

    /// <summary>Work that outlives sessions. It returns when it is cancelled.</summary>
    Task RunAsync(AgentSessionOptions options, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>
    /// Takes part in one session. Its end also ends the session, unless the manager does not implement the service. The channel
    /// <paramref name="bulk"/> is a second connection, so that heartbeats do not queue behind large transfers.
    /// </summary>
    Task RunSessionAsync(ChannelBase control, ChannelBase bulk, CancellationToken cancellationToken);
}
