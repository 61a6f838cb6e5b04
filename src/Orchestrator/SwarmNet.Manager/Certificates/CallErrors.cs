using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.Extensions.Logging;
using SwarmNet.Manager.Store;

namespace SwarmNet.Manager.Certificates;

/// <summary>
/// What callers see when a service throws something else than a status. A change that the store could not take is Unavailable: nothing was stored, and
/// another try, or another manager, may do better. A service that gives up on a caller who is still there sends it to another manager. The rest is a fault of
/// ours: it is logged, and the caller sees no details.
/// </summary>
internal sealed partial class CallErrors(ILogger logger) : Interceptor
{
    /// <inheritdoc/>
    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation) =>
        RunAsync(context, () => continuation(request, context));

    /// <inheritdoc/>
    public override Task<TResponse> ClientStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream, ServerCallContext context, ClientStreamingServerMethod<TRequest, TResponse> continuation) =>
        RunAsync(context, () => continuation(requestStream, context));

    /// <inheritdoc/>
    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request, IServerStreamWriter<TResponse> responseStream, ServerCallContext context, ServerStreamingServerMethod<TRequest, TResponse> continuation) =>
        RunStreamAsync(context, () => continuation(request, responseStream, context));

    /// <summary>Calls that stream both ways are not intercepted, because a tunnel fails in its own ways. Others may ask for this.</summary>
    public Task RunStreamAsync(ServerCallContext call, Func<Task> handler) => RunAsync(call, async () =>
    {
        await handler();
        return true;
    });

    private async Task<T> RunAsync<T>(ServerCallContext call, Func<Task<T>> handler)
    {
        try
        {
            return await handler();
        }
        catch (StoreException failure)
        {
            throw RpcError.Unavailable(failure.Message);
        }
        catch (OperationCanceledException) when (!call.CancellationToken.IsCancellationRequested)
        {
            // Its session, or this manager's term, is over.
            throw new RpcException(new Status(StatusCode.Aborted, "node must disconnect"));
        }
        catch (Exception) when (call.CancellationToken.IsCancellationRequested)
        {
            // Nobody is there to read it, and the server reports that in several ways.
            throw new RpcException(new Status(StatusCode.Cancelled, "context canceled"));
        }
        catch (Exception fault) when (fault is not RpcException)
        {
            CallFailed(logger, fault, call.Method);
            throw new RpcException(new Status(StatusCode.Unknown, "The call failed by an error in the server; its log says more."));
        }
    }

    [LoggerMessage(2110, LogLevel.Error, "The call {Path} failed by an error of ours.")]
    private static partial void CallFailed(ILogger logger, Exception fault, string path);
}
