using Grpc.Core;

namespace SwarmNet.Ca;

/// <summary>What a failed call has to say.</summary>
public static class RpcExceptionExtensions
{
    /// <summary>
    /// The sentence of a failure: the peer's own when it refused a call; that of the cause when it was not reached ("Connection refused", not "Error starting
    /// gRPC call"); of any other exception its message.
    /// </summary>
    public static string Reason(this Exception failure)
    {
        while (failure.InnerException is { } inner && failure is RpcException or HttpRequestException or IOException)
        {
            // HttpClient disposes a connection that has ended, under a request that is still being written. Any of its layers can notice.
            if (inner is ObjectDisposedException && failure is not RpcException)
            {
                return "the connection was closed";
            }

            failure = inner;
        }

        return failure is RpcException refusal ? refusal.Status.Detail : failure.Message;
    }
}
