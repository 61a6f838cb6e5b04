using System.Net;
using System.Threading.RateLimiting;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using SwarmNet.Ca;

namespace SwarmNet.Manager.Certificates;

/// <summary>
/// How much of a manager's port one caller may use at a time: a node by its id, a stranger (whoever shows no certificate) by its address. Who opens
/// requests and never ends them takes from itself only.
/// </summary>
internal sealed class CallerLimits(TimeProvider time) : IDisposable
{
    /// <summary>Calls of one node. It needs four, and one for each of its logs that somebody follows and each image on its way.</summary>
    public const int NodeCalls = 1000;

    /// <summary>Calls of strangers from one address: a node that joins makes three, one after the other. As many again and more may wait for their turn.</summary>
    public const int StrangerCalls = 8;

    /// <summary>Calls of strangers from one address that wait for their turn.</summary>
    public const int StrangerCallsWaiting = 128;

    /// <summary>Connections of strangers from one address; each may hold a megabyte that was not read yet.</summary>
    public const int StrangerConnections = 64;

    /// <summary>How long a stranger's call may take, with its turn waited for. Joining takes milliseconds.</summary>
    public static readonly TimeSpan StrangerPatience = TimeSpan.FromSeconds(10);

    private readonly PartitionedRateLimiter<ForwardedCall> _calls = PartitionedRateLimiter.Create<ForwardedCall, string>(caller => caller.Caller is { } node
        ? RateLimitPartition.GetConcurrencyLimiter(node.NodeId, _ => new ConcurrencyLimiterOptions { PermitLimit = NodeCalls })
        : RateLimitPartition.GetConcurrencyLimiter(
            caller.Address.Address.ToString(), _ => new ConcurrencyLimiterOptions { PermitLimit = StrangerCalls, QueueLimit = StrangerCallsWaiting }));

    private readonly PartitionedRateLimiter<IPAddress> _connections = PartitionedRateLimiter.Create<IPAddress, IPAddress>(
        address => RateLimitPartition.GetConcurrencyLimiter(address, _ => new ConcurrencyLimiterOptions { PermitLimit = StrangerConnections }));

    /// <summary>Connection middleware, behind TLS: cuts a stranger off that has too many.</summary>
    public ConnectionDelegate Connect(ConnectionDelegate next) => async connection =>
    {
        if (connection.Features.Get<PeerIdentity>() is not null)
        {
            await next(connection);
            return;
        }

        using var lease = _connections.AttemptAcquire((connection.RemoteEndPoint as IPEndPoint)?.Address ?? IPAddress.None);
        if (!lease.IsAcquired)
        {
            connection.Abort(new ConnectionAbortedException("Too many connections without a certificate from one address."));
            return;
        }

        await next(connection);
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
            using var lease = await _calls.AcquireAsync(caller, 1, http.RequestAborted);
            if (lease.IsAcquired)
            {
                await call();
                return;
            }

            http.Refuse(new Status(StatusCode.ResourceExhausted, "Too many calls at a time from one caller: end some of them."));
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

    /// <inheritdoc/>
    public void Dispose()
    {
        _calls.Dispose();
        _connections.Dispose();
    }
}
