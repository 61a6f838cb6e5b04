using System.Text;
using System.Text.Json.Nodes;
using SwarmNet.Manager;

namespace SwarmNet.EngineApi.RemoteAccess;

internal static class NodeClientExtensions
{
    /// <summary>As <see cref="INodeClient.AskAsync"/> for work that takes long. Null if the node's release lacks the route.</summary>
    public static async Task<JsonNode?> TryAskAsync(
        this INodeClient nodes, string nodeId, string method, string target, JsonNode? body, TimeSpan timeout, TimeProvider time,
        CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(timeout, time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        using var request = INodeClient.Request(method, target);
        request.Content = body is null ? null : new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
        try
        {
            JsonNode? json = null;
            await nodes.SendAsync(
                nodeId, request, async (answer, _) => json = await INodeClient.ReadAsync(answer, ending.Token), ending.Token);
            return json;
        }
        catch (ApiException failure) when (failure.Status is 403 or 404)
        {
            // A node's tunnel refuses with 403 what its own table does not list.
            return null;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ApiException(504, $"it did not end within {Wording.Span(timeout)}");
        }
    }
}
