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
}
