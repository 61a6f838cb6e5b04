using Google.Protobuf;
using SwarmNet.EngineApi.RemoteAccess;

namespace SwarmNet.Features.ImageRelay;

/// <summary>The leader has a node fetch the image and the project's files of a task that the node is about to get.</summary>
internal sealed class Prefetcher(INodeClient nodes, ImageBrokerService? broker, TimeProvider time)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(30);

    public static Prefetcher Of(ManagerEndpoint port, INodeClient nodes) =>
        new(nodes, port.Items.Get<Func<ImageBrokerService>>()?.Invoke(), port.Options.Time);

    /// <summary>Failures are <see cref="ApiException"/>s.</summary>
    public async Task FetchAsync(string nodeId, ServiceSpec spec, CancellationToken cancellationToken)
    {
        var container = spec.Task.Container;
        var task = new SwarmTask
        {
            Id = Identifiers.New(),
            NodeId = nodeId,
            ServiceAnnotations = spec.Annotations,
            Spec = new() { Container = new() { Image = container.Image, PullOptions = container.PullOptions } },
            Status = new() { State = TaskState.Assigned },
        };
        task.Spec.Container.Labels.Add(container.Labels);
        broker?.ExpectedTasks[task.Id] = task;
        try
        {
            var body = new PrefetchRequest { Task = task.ToByteArray() };
            await ImageRelayCalls.Prefetch.TryAskAsync(nodes, nodeId, None.Value, body, s_timeout, time, cancellationToken);
        }
        finally
        {
            broker?.ExpectedTasks.TryRemove(task.Id, out _);
        }
    }
}
