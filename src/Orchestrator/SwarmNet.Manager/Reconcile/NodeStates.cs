using SwarmNet.Protocol;

namespace SwarmNet.Manager.Reconcile;

/// <summary>Questions about a node that every reconciler asks in the same words.</summary>
internal static class NodeStates
{
    /// <summary>Its tasks must go: somebody has drained it, or its host is being shut down. The second ends by itself when its daemon is back.</summary>
    public static bool IsDrained(this Node? node) => node?.Spec?.Availability == NodeAvailability.Drain || node?.Description?.IsShuttingDown == true;
}
