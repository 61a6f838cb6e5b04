using System.Net;
using Microsoft.Extensions.Logging;

namespace SwarmNet.Raft;

/// <summary>What a cluster's member logs beside its node and transport. Event ids 3200 to 3299.</summary>
internal static partial class ClusterLog
{
    [LoggerMessage(3200, LogLevel.Information, "The Raft member at {Address} waits: {Reason}")]
    public static partial void Waiting(ILogger logger, string address, string reason);

    [LoggerMessage(3201, LogLevel.Information, "The Raft member at {Address} changes the cluster: {Change} {NodeId:x} at {MemberAddress}")]
    public static partial void Changing(ILogger logger, string address, MembershipChangeType change, ulong nodeId, string? memberAddress);

    [LoggerMessage(3202, LogLevel.Debug, "The Raft member at {Address} has no connection from {Peer} any more: {Reason}")]
    public static partial void ConnectionEnded(ILogger logger, string address, EndPoint? peer, string reason);

    [LoggerMessage(
        3203,
        LogLevel.Warning,
        "The Raft member at {Address} ignores the leader at {Leader}, whose cluster ({OtherId:x}) is not known to be its own "
        + "({ClusterId:x}). Check the Directory and Members of both.")]
    public static partial void ForeignLeader(ILogger logger, string address, string leader, ulong otherId, ulong clusterId);

    [LoggerMessage(
        3204,
        LogLevel.Warning,
        "The Raft member at {Address} ignores ForceNewCluster, which has already acted on its folder. "
        + "It acts again after a start without it.")]
    public static partial void ForceIgnored(ILogger logger, string address);

    [LoggerMessage(
        3205,
        LogLevel.Warning,
        "The Raft member at {Address} is called as member {WantedId:x}, which it is not. Another cluster lists this address, or a folder "
        + "was lost or swapped.")]
    public static partial void Mistaken(ILogger logger, string address, ulong wantedId);
}
