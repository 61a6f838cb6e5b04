using Grpc.Core;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Session;

/// <summary>
/// Sends a session's regular heartbeats on one stream, or as single calls to a manager that does not know the stream. One heartbeat is
/// sent at a time, and none after a failure, so an answer always belongs to the last request.
/// </summary>
internal sealed class HeartbeatStream(ChannelBase channel, CancellationToken cancellationToken) : IDisposable
{
    private AsyncDuplexStreamingCall<HeartbeatRequest, HeartbeatResponse>? _stream =
        new Heartbeats.HeartbeatsClient(channel).StreamHeartbeats(cancellationToken: cancellationToken);

    /// <summary>Throws <see cref="RpcException"/> as a single call with this timeout would.</summary>
    public async Task<HeartbeatResponse> BeatAsync(HeartbeatRequest request, TimeSpan timeout)
    {
        var deadline = DateTime.UtcNow + timeout;
        try
        {
            if (_stream is not null)
            {
                return await ExchangeAsync(_stream, request).WaitAsync(timeout);
            }
        }
        catch (TimeoutException)
        {
            var reason = $"The manager did not answer a heartbeat within {timeout.TotalSeconds} s.";
            throw new RpcException(new Status(StatusCode.DeadlineExceeded, reason));
        }
        catch (RpcException unknown) when (unknown.StatusCode == StatusCode.Unimplemented)
        {
            Dispose();
        }

        return await new Dispatcher.DispatcherClient(channel).HeartbeatAsync(request, null, deadline, cancellationToken);
    }

    public void Dispose()
    {
        _stream?.Dispose();
        _stream = null;
    }

    private static async Task<HeartbeatResponse> ExchangeAsync(
        AsyncDuplexStreamingCall<HeartbeatRequest, HeartbeatResponse> stream, HeartbeatRequest request)
    {
        // A write fails in several ways once the manager has ended the stream. The read tells why it did.
        await stream.RequestStream.WriteAsync(request).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await stream.ResponseStream.MoveNext()
            ? stream.ResponseStream.Current
            : throw new RpcException(new Status(StatusCode.Unavailable, "The manager ended the heartbeat stream."));
    }
}
