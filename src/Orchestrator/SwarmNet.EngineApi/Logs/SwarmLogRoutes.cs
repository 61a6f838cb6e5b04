using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Manager;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Logs;

/// <summary>Logs of services and tasks, wherever in the swarm they run.</summary>
internal sealed class SwarmLogRoutes(Func<ClusterAccess> cluster, Func<ILogSource?> source, TimeProvider time)
{
    public IEnumerable<ApiRoute> All => [new("GET", "/services/{id}/logs", ServiceAsync), new("GET", "/tasks/{id}/logs", TaskAsync)];

    private ILogSource Source => source() ?? throw new ApiException(503, SwarmTexts.Starting);

    private Task ServiceAsync(ApiRequest request)
    {
        var query = LogQuery.Of(request);
        var service = ObjectLookup.Service(cluster().View, request["id"]);
        List<SwarmTask> tasks = [.. cluster().View.TasksOfService(service.Id)];
        var (view, isTerminal) = (cluster().View, service.Spec.Task?.Container?.Tty == true);
        var history = new ReplicaHistory(Source, query.ToOptions(), time)
        {
            WritesNotices = query.Stderr && !isTerminal,
            NameOf = id => view.Nodes.Get(id) is { } node ? Wording.Name(node) : id,
            FindStranded = () => Stranded(cluster().View, service.Id),
        };
        return StreamAsync(request, query, history.ReadAsync(service.Id, tasks, request.Aborted), isTerminal);
    }

    private static IEnumerable<SwarmTask> Stranded(StoreView view, string serviceId) => view.TasksOfService(serviceId).Where(task =>
        task.Status?.State is TaskState.Starting or TaskState.Running && view.Nodes.Get(task.NodeId)?.Status?.State == NodeState.Down);

    private Task TaskAsync(ApiRequest request)
    {
        var query = LogQuery.Of(request);
        var task = ObjectLookup.Task(cluster().View, request["id"]);
        var selector = new LogSelector();
        selector.TaskIds.Add(task.Id);
        var lines = Source.SubscribeAsync(selector, query.ToOptions(), request.Aborted);
        return StreamAsync(request, query, lines, task.Spec?.Container?.Tty == true);
    }

    private static async Task StreamAsync(ApiRequest request, LogQuery query, IAsyncEnumerable<LogMessage> lines, bool isTerminal)
    {
        var body = await request.StartStreamAsync(LogStreamWriter.ContentType(request.Version, !isTerminal));
        var writer = new LogStreamWriter(body, query, !isTerminal);
        var (described, details) = ((LogMessage?)null, "");
        await writer.CopyAsync(WholeLines.JoinAsync(lines, request.Aborted), Write, request.Aborted);

        void Write(LogMessage line)
        {
            if (described is null || !Equals(described.Context, line.Context) || !described.Attrs.Equals(line.Attrs))
            {
                (described, details) = (line, writer.DetailsOf(Attributes(line)));
            }

            writer.Write(line.Stream == LogStream.Stderr ? LogFrame.Stderr : LogFrame.Stdout, line.Timestamp, details, line.Data.Span);
        }
    }

    private static IEnumerable<KeyValuePair<string, string>> Attributes(LogMessage message)
    {
        foreach (var attribute in message.Attrs)
        {
            yield return new(attribute.Key, attribute.Value);
        }

        yield return new("com.docker.swarm.node.id", message.Context?.NodeId ?? "");
        yield return new("com.docker.swarm.service.id", message.Context?.ServiceId ?? "");
        yield return new("com.docker.swarm.task.id", message.Context?.TaskId ?? "");
    }
}
