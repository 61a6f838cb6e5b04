using System.Text.Json;
using Google.Protobuf;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using SwarmNet.Protocol.Templates;
using Kind = SwarmNet.Protocol.StoreAction.Types.Kind;

namespace SwarmNet.EngineApi.Tests.Http;

public sealed class ListIndexTests
{
    [Test]
    public async Task Indexed_lists_equal_a_full_scan_through_any_changes()
    {
        var random = new Random(TestSeed.Next());
        await using var store = new ClusterStore(TimeProvider.System);
        var found = 0;
        for (var step = 0; step < 2000; step++)
        {
            var (kind, id) = (random.Next(4) == 0 ? Kind.Remove : Kind.Update, Word(3, 3));
            var (manager, name) = (random.Next(2) == 0 ? null : new ManagerStatus(), Word(0, 3));
            Apply(store, random.Next(3) switch
            {
                0 => new() { Action = kind, Node = new() { Id = id, Description = new() { Hostname = name }, ManagerStatus = manager } },
                1 => new() { Action = kind, Service = new() { Id = id, Spec = new() { Annotations = new() { Name = name + step } } } },
                _ => new() { Action = kind, Task = TaskOf(id, Word(3, 3), Word(3, 3), random.Next(3) == 0 ? null : Word(0, 1)) },
            });

            var view = store.View;
            var query = new Dictionary<string, string[]> { ["id"] = Some(() => Word(0, 3)), ["name"] = Some(() => Word(0, 2)) };
            var filters = Parse(query);
            Compare(view.Nodes, filters, node => node.Id, node => node.Description.Hostname);
            Compare(view.Services, filters, service => service.Id, service => service.Spec.Annotations.Name);
            Assert.That(view.Managers, Is.EqualTo(view.Nodes.All.Where(node => node.ManagerStatus is not null)));

            query["service"] = [.. Some(() => Word(3, 3)).Where(key => view.Services.Get(key) is not null)];
            query["node"] = [.. Some(() => Word(3, 3)).Where(key => view.Nodes.Get(key) is not null)];
            query["label"] = Some(() => $"{StoreView.StackLabel}={Word(0, 1)}");
            filters = Parse(query);
            var scanned = view.Tasks.All.Where(task => filters.IsPrefix("id", task.Id)
                && filters.IsPrefix("name", TaskTemplate.NameOf(task))
                && filters.Is("service", task.ServiceId) && filters.Is("node", task.NodeId)
                && filters.Labels("label", task.ServiceAnnotations.Labels)).ToList();
            Assert.That(TaskRoutes.List(view, filters), Is.EqualTo(scanned), $"step {step}");
            found += scanned.Count;
        }

        Assert.That(found, Is.GreaterThan(1000));

        string Word(int least, int most) => new(random.GetItems<char>("abA", random.Next(least, most + 1)));

        string[] Some(Func<string> value) => [.. Enumerable.Range(0, Math.Max(0, random.Next(-3, 4))).Select(_ => value())];
    }

    [Test]
    public async Task A_filtered_list_reads_only_the_tasks_that_its_index_names()
    {
        await using var store = new ClusterStore(TimeProvider.System);
        for (var i = 0; i < 1000; i++)
        {
            Apply(store, new() { Action = Kind.Create, Task = TaskOf($"t{i:d3}", $"s{i / 10}", $"n{i % 50}", $"k{i / 100}") });
        }

        var stack = Parse(new() { ["label"] = [$"{StoreView.StackLabel}=k3"] });
        Assert.That(ListCandidates.OfTasks(store.View, Parse([]), ["s7"], []).Count(), Is.EqualTo(10));
        Assert.That(ListCandidates.OfTasks(store.View, stack, [], ["n1", "n2"]).Count(), Is.EqualTo(40));
        Assert.That(ListCandidates.OfTasks(store.View, stack, [], []).Count(), Is.EqualTo(100));
        Assert.That(ListCandidates.OfTasks(store.View, Parse(new() { ["id"] = ["t12", "t123"] }), [], []).Count(), Is.EqualTo(10));
    }

    private static void Compare<T>(StoreTable<T> table, ApiFilters filters, Func<T, string> id, Func<T, string> name)
        where T : class, IMessage<T>
    {
        bool Matches(T value) => filters.IsPrefix("id", id(value)) && filters.IsPrefix("name", name(value));
        Assert.That(
            ListCandidates.Of(table, filters).Where(Matches).OrderBy(id, StringComparer.Ordinal),
            Is.EqualTo(table.All.Where(Matches)));
    }

    private static ApiFilters Parse(Dictionary<string, string[]> query) => ApiFilters.Parse(JsonSerializer.Serialize(query));

    private static void Apply(ClusterStore store, StoreAction action) =>
        store.Apply(store.View.Index + 1, new InternalRaftRequest { Action = { action } }.ToByteArray());

    private static SwarmTask TaskOf(string id, string serviceId, string nodeId, string? stack) => new()
    {
        Id = id,
        ServiceId = serviceId,
        NodeId = nodeId,
        Spec = new() { Container = new() },
        ServiceAnnotations = new() { Name = serviceId, Labels = { [stack is null ? "other" : StoreView.StackLabel] = stack ?? "" } },
    };
}
