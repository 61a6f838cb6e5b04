using SwarmNet.Manager;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using SwarmTask = SwarmNet.Protocol.Task;
using Task = System.Threading.Tasks.Task;

namespace SwarmNet.Perf.Growth.Subjects;

/// <summary>From services in a manager's store to tasks that are assigned to its nodes. The change is one replica more.</summary>
internal static class Tasks
{
    private const int Nodes = 100;

    public static Subject Subject { get; } = new("tasks", "Tasks, planned and assigned to 100 nodes", "a new leader",
        [new Workload("services of ten", static trial => RunAsync(trial, 10)), new Workload("one service", static trial => RunAsync(trial, trial.Count))]);

    private static async Task RunAsync(Trial trial, int replicas)
    {
        await using var leader = new Leader();
        await leader.WriteAsync([new Cluster { Id = "cluster", Spec = ClusterBootstrap.WithDefaults(null) }], static (transaction, cluster) => transaction.Create(cluster));
        await leader.WriteAsync([.. Enumerable.Range(0, Nodes).Select(Node)], static (transaction, node) => transaction.Create(node));
        await leader.ElectAsync();
        Service[] services = [.. Enumerable.Range(0, trial.Count / replicas).Select(number => Service(number, replicas))];
        string id = services[services.Length / 2].Id;

        await trial.LoadAsync(() => leader.WriteAsync(services, static (transaction, service) => transaction.Create(service)));
        Trial.Check(leader.Store.View.Tasks.All.Count(IsAssigned) == trial.Count);
        await trial.ChangeAsync(
            () => leader.WriteAsync([replicas + 1], Scale),
            () => leader.WriteAsync([replicas], (transaction, wanted) =>
            {
                Scale(transaction, wanted);
                transaction.Remove(transaction.View.TasksOfService(id).Single(task => task.Slot > (ulong)wanted && IsAssigned(task)));
            }));
        await trial.ReviewAsync(leader.ElectAsync);

        void Scale(StoreTransaction transaction, int wanted)
        {
            Service service = transaction.View.Services.Get(id)!.Clone();
            service.Spec.Replicated.Replicas = (ulong)wanted;
            transaction.Update(service);
        }
    }

    private static bool IsAssigned(SwarmTask task) => task.Status.State == TaskState.Assigned;

    private static Service Service(int number, int replicas) => new()
    {
        Id = Identifiers.New(),
        SpecVersion = new Protocol.Version(),
        Spec = new ServiceSpec
        {
            Annotations = new Annotations { Name = $"service{number}" },
            Replicated = new ReplicatedService { Replicas = (ulong)replicas },
            Task = new TaskSpec { Container = new ContainerSpec { Image = "busybox" } },
            Endpoint = new EndpointSpec(),
        },
    };

    private static Node Node(int number) => new()
    {
        Id = Identifiers.New(),
        Spec = new NodeSpec { Annotations = new Annotations(), Membership = NodeMembership.Accepted },
        Description = new NodeDescription { Hostname = $"node{number}", Resources = new Resources() },
        Status = new NodeStatus { State = NodeState.Ready },
    };
}
