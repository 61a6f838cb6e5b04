using System.Text.Json.Nodes;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Reach;

/// <summary>
/// One question to many nodes. Each answer is <c>{Items: [{..., Node, NodeID}], Missing: [{Node, Reason}]}</c>, without control characters.
/// </summary>
internal sealed class NodeQuestions(Func<ClusterAccess> cluster, TimeProvider time)
{
    public const int AtOnce = 64;

    public delegate Task Question(List<JsonObject> items, CancellationToken cancellationToken);

    public static TimeSpan ListTimeout { get; } = TimeSpan.FromSeconds(20);

    public List<(string NodeId, Question Ask)> OfEachNode(Func<string, Question> question) =>
    [
        .. cluster().View.Nodes.All.Select(node => node.Id).OrderBy(NameOf, StringComparer.Ordinal).Select(node => (node, question(node))),
    ];

    public async Task GatherAsync(ApiRequest request, ReachLevel needs, TimeSpan patience, List<(string NodeId, Question Ask)> questions)
    {
        if (ReachPolicy.Refusal(cluster().View.Cluster?.Spec, needs) is { } refusal)
        {
            throw new ApiException(403, refusal);
        }

        var answers = new (string NodeId, List<JsonObject> Items, ApiException? Failure)[questions.Count];
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = request.Aborted };
        await Parallel.ForAsync(0, questions.Count, parallel, async (i, token) =>
        {
            var (nodeId, items) = (questions[i].NodeId, new List<JsonObject>());
            answers[i] = (nodeId, items, await TryAsync(nodeId, ending => questions[i].Ask(items, ending), patience, token));
        });

        // A filter that is wrong is the client's mistake, not every node's.
        if (answers.FirstOrDefault(answer => answer.NodeId == cluster().NodeId).Failure is { Status: 400 } mistake
            && request.Http.Request.Method == "GET")
        {
            throw mistake;
        }

        var missing = answers.Where(answer => answer.Failure is not null).DistinctBy(answer => (answer.NodeId, answer.Failure!.Message));
        var gathered = new JsonObject
        {
            ["Items"] = new JsonArray([.. answers.SelectMany(answer => answer.Items.Select(item => From(answer.NodeId, item)))]),
            ["Missing"] = new JsonArray(
                [.. missing.Select(answer => From(answer.NodeId, new JsonObject { ["Reason"] = answer.Failure!.Message }))]),
        };
        await request.WriteJsonAsync(200, json => gathered.WriteTo(json));
    }

    private async Task<ApiException?> TryAsync(
        string nodeId, Func<CancellationToken, Task> ask, TimeSpan patience, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(patience, time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        try
        {
            await ask(ending.Token);
            return null;
        }
        catch (ApiException failure)
        {
            return failure;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return new ApiException(504, $"node {NameOf(nodeId)} did not answer within {patience.TotalSeconds} s");
        }
    }

    public string NameOf(string nodeId) => NodeAnswer.NameOf(cluster().View, nodeId);

    private JsonNode From(string nodeId, JsonObject item)
    {
        var shown = NodeAnswer.Cleaned(item)!;
        (shown["Node"], shown["NodeID"]) = (NameOf(nodeId), nodeId);
        return shown;
    }
}
