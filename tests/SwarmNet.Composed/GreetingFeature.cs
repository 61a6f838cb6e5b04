using SwarmNet.EngineApi;
using SwarmNet.EngineApi.Access;
using SwarmNet.EngineApi.Http;
using SwarmNet.Features.Diagnostics.Doctor;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using Task = System.Threading.Tasks.Task;

namespace SwarmNet.Composed;

/// <summary>A small but whole feature: a label gives a node a greeting, the node serves it, and doctor names nodes without one.</summary>
internal sealed class GreetingFeature : ExplainingFeature
{
    // The product defines its labels in KnownLabels, so that the CLI and Compose know them too.
    private static readonly WordLabel s_greeting = new("swarmnet.greeting", "hello", "ahoy") { Targets = LabelTargets.Node };

    public override IEnumerable<LabelDefinition> Labels => [s_greeting];

    /// <summary>Gives this node's greeting.</summary>
    public static Call<None, None, string> Greet { get; } =
        new("GET /swarmnet/greeting", RouteRights.Everybody | RouteRights.Quiet, RouteScope.Node, CoreJson.Wire);

    public static IEnumerable<ApiRoute> Routes(RouteContext api) => [Greet.Map((_, _) => GreeterOf(api.Options.Node).Greeting!)];

    public override IEnumerable<INodePart> NodeParts(NodeHost host) => [new Greeter(Path.Combine(host.DataRoot, "greeter.log"))];

    public override IEnumerable<Finding> Examine(StoreView view, DateTimeOffset now) =>
        from node in view.Nodes.All
        where s_greeting.TextIn(node.Spec.Annotations?.Labels) is null
        let name = node.Description?.Hostname ?? node.Id
        select new Finding(Finding.Warning, "greeting", name, $"{name} has no greeting", $"give the node the label {s_greeting}");

    private static Greeter GreeterOf(ISwarmNode node) =>
        node.Parts.OfType<Greeter>().SingleOrDefault() ?? throw new ApiException(503, "this node is not part of a swarm");

    /// <param name="log">A file that gets a line for each step of the life cycle.</param>
    private sealed class Greeter(string log) : INodePart
    {
        public string? Greeting { get; private set; }

        public Task StartAsync() => File.AppendAllLinesAsync(log, ["start"]);

        public void Use(Node? node)
        {
            if (node is not null)
            {
                Greeting = s_greeting.TextIn(node.Spec.Annotations?.Labels);
            }
        }

        public Task WithdrawAsync() => File.AppendAllLinesAsync(log, ["withdraw"]);

        public async ValueTask DisposeAsync() => await File.AppendAllLinesAsync(log, ["dispose"]);
    }
}
