using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Manager;

namespace SwarmNet.EngineApi.RemoteAccess;

/// <summary>Sends declared calls from a manager to a node. An answer has the bounds of <see cref="NodeAnswer"/>.</summary>
internal static class NodeCalls
{
    private const int MaxEventBytes = 8 << 10;

    extension<TTarget, TBody, TAnswer>(Call<TTarget, TBody, TAnswer> call)
        where TTarget : class
        where TBody : class
        where TAnswer : class
    {
        /// <summary>A request for <see cref="INodeClient.SendAsync"/>, which has no body yet.</summary>
        public HttpRequestMessage RequestOf(TTarget target) => INodeClient.Request(call.Method, call.PathOf(target), call.Reach);

        /// <summary>Throws as <see cref="AskNode"/> does.</summary>
        public async Task<TAnswer> AskAsync(AskNode ask, string nodeId, TTarget target, TBody body, CancellationToken cancellationToken)
        {
            var question = body is None ? null : call.Json.ToNode(body);
            return Read<TAnswer>(call.Json, await ask(nodeId, call.Method, call.PathOf(target), question, cancellationToken, call.Reach));
        }

        /// <summary>For work that takes longer than <see cref="AskNode"/> waits. Null if the node lacks the call.</summary>
        public async Task<TAnswer?> TryAskAsync(
            INodeClient nodes, string nodeId, TTarget target, TBody body, TimeSpan timeout, TimeProvider time,
            CancellationToken cancellationToken)
        {
            using var deadline = new CancellationTokenSource(timeout, time);
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
            using var request = call.RequestOf(target);
            request.Content = body is None ? null : new StringContent(call.Json.ToNode(body).ToJsonString(), Encoding.UTF8, call.MediaType);
            try
            {
                return await call.SendAsync(nodes, nodeId, request, ending.Token);
            }
            catch (ApiException failure) when (failure.Status is 403 or 404)
            {
                // A node's tunnel refuses with 403 what it does not know.
                return null;
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                throw new ApiException(504, $"it did not end within {Wording.Span(timeout)}");
            }
        }

        /// <summary>Sends a request of this call, and waits for its answer without a timeout.</summary>
        public async Task<TAnswer> SendAsync(
            INodeClient nodes, string nodeId, HttpRequestMessage request, CancellationToken cancellationToken)
        {
            JsonNode? json = null;
            await nodes.SendAsync(
                nodeId, request, async (answer, _) => json = await INodeClient.ReadAsync(answer, cancellationToken), cancellationToken);
            return Read<TAnswer>(call.Json, json);
        }
    }

    extension<TTarget, TAnswer>(Call<TTarget, None, TAnswer> call)
        where TTarget : class
        where TAnswer : class
    {
        /// <summary>Throws as <see cref="AskNode"/> does.</summary>
        public Task<TAnswer> AskAsync(AskNode ask, string nodeId, TTarget target, CancellationToken cancellationToken) =>
            call.AskAsync(ask, nodeId, target, None.Value, cancellationToken);
    }

    extension<TTarget, TEvent>(Call<TTarget, None, Events<TEvent>> call)
        where TTarget : class
        where TEvent : class, IStreamEvent
    {
        /// <summary>The stream lasts until <paramref name="follow"/> has ended.</summary>
        public async Task FollowAsync(
            INodeClient nodes, string nodeId, TTarget target, Func<Events<TEvent>, Task> follow, CancellationToken cancellationToken)
        {
            using var request = call.RequestOf(target);
            await nodes.SendAsync(nodeId, request, ReadAsync, cancellationToken);

            async Task ReadAsync(HttpResponseMessage answer, System.Net.Sockets.Socket _)
            {
                using var events = new Events<TEvent>(
                    await answer.Content.ReadAsStreamAsync(cancellationToken), call.Json, MaxEventBytes,
                    failure => new ApiException(500, NodeAnswer.Sentence(failure.Message)));
                await follow(events);
            }
        }
    }

    /// <exception cref="NoAnswerException">A node's answer is not of that type.</exception>
    public static T Read<T>(WireJson json, JsonNode? answer)
        where T : class
    {
        try
        {
            return None.Value as T ?? json.Read<T>(answer);
        }
        catch (JsonException error)
        {
            throw new NoAnswerException(502, $"a node gave no usable answer: {NodeAnswer.Sentence(error.Message)}") { IsMalformed = true };
        }
    }

    /// <summary>The same way to the nodes, but the texts of their answers have no control characters.</summary>
    public static AskNode Cleaning(this AskNode ask) => async (nodeId, method, target, body, cancellationToken, reach) =>
        NodeAnswer.Cleaned(await ask(nodeId, method, target, body, cancellationToken, reach));
}
