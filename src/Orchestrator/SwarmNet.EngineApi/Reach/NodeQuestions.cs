using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Reach;

/// <summary>One question to many nodes, each of which adds items to the answer.</summary>
/// <param name="cluster">This node's manager.</param>
/// <param name="time">Measures the timeouts.</param>
/// <param name="label">Gives an item its node's name and ID, and removes the control characters of its texts.</param>
internal sealed class NodeQuestions<T>(Func<ClusterAccess> cluster, TimeProvider time, Func<T, string, string, T> label)
{
    public delegate Task Question(List<T> items, CancellationToken cancellationToken);

    public List<(string NodeId, Question Ask)> OfEachNode(Func<string, Question> question) =>
    [
        .. cluster().View.Nodes.All.Select(node => node.Id).OrderBy(NameOf, StringComparer.Ordinal).Select(node => (node, question(node))),
    ];

    public async Task<Gathered<T>> GatherAsync(
        ApiRequest request, ReachLevel needs, TimeSpan patience, List<(string NodeId, Question Ask)> questions)
    {
        if (ReachPolicy.Refusal(cluster().View.Cluster?.Spec, needs) is { } refusal)
        {
            throw new ApiException(403, refusal);
        }

        var answers = new (string NodeId, List<T> Items, ApiException? Failure)[questions.Count];
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = NodeQuestions.AtOnce, CancellationToken = request.Aborted };
        await Parallel.ForAsync(0, questions.Count, parallel, async (i, token) =>
        {
            var (nodeId, items) = (questions[i].NodeId, new List<T>());
            answers[i] = (nodeId, items, await TryAsync(nodeId, ending => questions[i].Ask(items, ending), patience, token));
        });

        // A filter that is wrong is the client's mistake, not every node's.
        if (answers.FirstOrDefault(answer => answer.NodeId == cluster().NodeId).Failure is { Status: 400 } mistake
            && request.Http.Request.Method == "GET")
        {
            throw mistake;
        }

        var missing = answers.Where(answer => answer.Failure is not null).DistinctBy(answer => (answer.NodeId, answer.Failure!.Message));
        return new()
        {
            Items = [.. answers.SelectMany(answer => answer.Items.Select(item => label(item, NameOf(answer.NodeId), answer.NodeId)))],
            Missing = [.. missing.Select(one => new MissingNode(NameOf(one.NodeId), Printable.Of(one.Failure!.Message), one.NodeId))],
        };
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
}

/// <summary>The limits of <see cref="NodeQuestions{T}"/>.</summary>
internal static class NodeQuestions
{
    public const int AtOnce = 64;

    public static TimeSpan ListTimeout { get; } = TimeSpan.FromSeconds(20);
}
