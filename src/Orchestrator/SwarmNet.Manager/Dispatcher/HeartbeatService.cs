using Grpc.Core;
using SwarmNet.Manager.Certificates;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Dispatcher;

/// <summary>Takes the heartbeats of SwarmNet's own agents from a stream that stays open. It belongs to one term of leadership.</summary>
internal sealed class HeartbeatService(ManagerEndpoint port, DispatcherService dispatcher, CallErrors errors, CancellationToken ended)
    : Heartbeats.HeartbeatsBase
{
    /// <inheritdoc/>
    public override Task StreamHeartbeats(
        IAsyncStreamReader<HeartbeatRequest> requests, IServerStreamWriter<HeartbeatResponse> responses, ServerCallContext call) =>
        errors.RunStreamAsync(call, () => AnswerAsync(requests, responses, call));

    private async Task AnswerAsync(
        IAsyncStreamReader<HeartbeatRequest> requests, IServerStreamWriter<HeartbeatResponse> responses, ServerCallContext call)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(call.CancellationToken, ended);
        while (await HasNextAsync(requests, ending.Token))
        {
            // A leader whose term is over must not answer, because an answer puts off the node's fence.
            ending.Token.ThrowIfCancellationRequested();
            port.AuthorizeAgain(call);
            await responses.SendAsync(await dispatcher.Heartbeat(requests.Current, call), ending.Token);
        }
    }

    private static async ValueTask<bool> HasNextAsync(IAsyncStreamReader<HeartbeatRequest> requests, CancellationToken cancellationToken)
    {
        try
        {
            return await requests.MoveNext(cancellationToken);
        }
        catch (IOException)
        {
            // The node has gone, which is no fault to log. The server may fail the read before it cancels the call.
            return false;
        }
    }
}
