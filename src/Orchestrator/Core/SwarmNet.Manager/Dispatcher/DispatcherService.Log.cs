using System.Net;
using Microsoft.Extensions.Logging;

namespace SwarmNet.Manager.Dispatcher;

internal sealed partial class DispatcherService
{
    [LoggerMessage(2101, LogLevel.Information, "Node {NodeId} has a session ({SessionId}) from {Peer}.")]
    private partial void NodeRegistered(string nodeId, string sessionId, IPEndPoint? peer);

    [LoggerMessage(2102, LogLevel.Warning, "Node {NodeId} is down: {Reason}.")]
    private partial void NodeDown(string nodeId, string reason);

    [LoggerMessage(2103, LogLevel.Warning, "{Count} nodes without heartbeat could not be marked as down: {Reason}")]
    private partial void NodesNotMarked(int count, string reason);

    [LoggerMessage(2140, LogLevel.Warning, "Node {NodeId} ({Name}) was removed: {Reason}")]
    private partial void NodeRemoved(string nodeId, string name, string reason);
}
