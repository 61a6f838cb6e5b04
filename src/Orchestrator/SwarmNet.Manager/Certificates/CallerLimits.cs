using System.Net;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using SwarmNet.Ca;

namespace SwarmNet.Manager.Certificates;

/// <summary>
/// How much of a manager's port one caller may use at a time: a node by its id, a stranger (whoever shows no certificate) by its address. Who opens
/// requests and never ends them takes from itself only.
/// </summary>
internal sealed class CallerLimits(TimeProvider time)
{
    /// <summary>Calls of one node. It needs four, and one for each of its logs that somebody follows and each image on its way.</summary>
    public const int NodeCalls = 1000;

    /// <summary>Calls of strangers from one address: a node that joins makes three, one after the other. As many again and more may wait for their turn.</summary>
    public const int StrangerCalls = 8;

    /// <summary>Calls of strangers from one address that wait for their turn.</summary>
    public const int StrangerCallsWaiting = 128;

    /// <summary>Connections of strangers from one address; each may hold a megabyte that was not read yet.</summary>
    public const int StrangerConnections = 64;

    /// <summary>All unauthenticated connections together, which bounds the nodes that join at the same moment.</summary>
    public const int AllStrangerConnections = 4096;

    /// <summary>Connections of one node: none has use for more of them than it has calls.</summary>
    public const int NodeConnections = NodeCalls;

    /// <summary>How long a stranger's call may take, with its turn waited for. Joining takes milliseconds.</summary>
    public static readonly TimeSpan StrangerPatience = TimeSpan.FromSeconds(10);

    private readonly KeyedLimiter _nodeCalls = new(NodeCalls);
    private readonly KeyedLimiter _nodeConnections = new(NodeConnections);
    private readonly KeyedLimiter _strangerCalls = new(StrangerCalls, StrangerCallsWaiting);
    private readonly KeyedLimiter _strangerConnections = new(StrangerConnections);
    private readonly KeyedLimiter _allStrangers = new(AllStrangerConnections);

    /// <summary>Connection middleware, behind TLS: cuts a caller off that has too many.</summary>
    public ConnectionDelegate Connect(ConnectionDelegate next) => connection =>
    {
        return connection.Features.Get<PeerIdentity>() is { } node
            ? RunAsync(_nodeConnections, node.NodeId, () => next(connection))
            : RunAsync(
                _strangerConnections,
                $"{(connection.RemoteEndPoint as IPEndPoint)?.Address}",
                () => RunAsync(_allStrangers, "", () => next(connection)));

        async Task RunAsync(KeyedLimiter limiter, string key, Func<Task> work)
        {
            if (!await limiter.TryRunAsync(key, work))
            {
                connection.Abort(new ConnectionAbortedException("Too many connections."));
            }
        }
    };

    /// <summary>Makes a call when it is its caller's turn, or refuses it with ResourceExhausted; a stranger's ends when its time is over.</summary>
    public async Task InvokeAsync(HttpContext http, ForwardedCall caller, Func<Task> call)
    {
        var aborted = http.RequestAborted;
        using var deadline = caller.Caller is null ? new CancellationTokenSource(StrangerPatience, time) : null;
        using var either = deadline is null ? null : CancellationTokenSource.CreateLinkedTokenSource(aborted, deadline.Token);
        http.RequestAborted = either?.Token ?? aborted;

        // Whoever reads a request's one message waits for it without a token.
        using var reading = deadline?.Token.Register(http.Request.BodyReader.CancelPendingRead);
        try
        {
            var (limiter, key, limit) = caller.Caller is { } node
                ? (_nodeCalls, node.NodeId, NodeCalls)
                : (_strangerCalls, $"{caller.Address.Address}", StrangerCalls + StrangerCallsWaiting);
            if (!await limiter.TryRunAsync(key, call, http.RequestAborted))
            {
                http.Refuse(new Status(
                    StatusCode.ResourceExhausted, $"Too many calls at a time from one caller: the limit is {limit}. End some of them."));
            }
        }
        catch (OperationCanceledException) when (deadline?.IsCancellationRequested == true)
        {
            // It has waited for its turn until now.
        }
        finally
        {
            http.RequestAborted = aborted;
            if (deadline?.IsCancellationRequested == true && !http.Response.HasStarted)
            {
                http.Refuse(new Status(StatusCode.DeadlineExceeded, $"A call without a certificate may take {StrangerPatience.TotalSeconds} s."));
            }
        }
    }
}
