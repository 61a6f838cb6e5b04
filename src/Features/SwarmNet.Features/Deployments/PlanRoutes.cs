using System.Text.Json;
using SwarmNet.EngineApi.Access;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.Diagnostics.Traffic;
using SwarmNet.Features.Planning;
using SwarmNet.Features.Policy;
using static SwarmNet.Features.RequestLimits;

namespace SwarmNet.Features.Deployments;

/// <summary><c>POST /swarm/plan</c>, which Docker has not. It counts as a write: it tells whether a guess of a secret's data is right.</summary>
internal sealed class PlanRoutes(Func<ClusterAccess> cluster, NetworkRoutes networks, ServiceRoutes services, TrafficMap traffic)
{
    public IEnumerable<ApiRoute> All => [new("POST", "/swarm/plan", PlanAsync, RouteRights.Deploy)];

    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
        ApiRoute.OfSwarm(new PlanRoutes(api.Cluster, NetworkRoutes.For(api), new ServiceRoutes(api), TrafficRoutes.MapOf(api)).All);

    private async Task PlanAsync(ApiRequest request)
    {
        var body = await request.ReadObjectAsync("PlanRequest");
        await using var draft = new SwarmDraft(cluster().Store, request.Caller.Admission);
        var removals = body.Strings("RemoveServices");
        var (nets, specs) = (body.Objects("Networks", "NetworkCreateRequest"), body.Objects("Services", "ServiceSpec"));
        var (secrets, configs) = (body.Objects("Secrets", "SecretSpec"), body.Objects("Configs", "ConfigSpec"));
        if (removals.Count + nets.Count + secrets.Count + configs.Count + specs.Count is > MaxObjects and var count)
        {
            throw new ApiException(400, $"a plan takes at most {MaxObjects} objects, and this one has {count}: divide it");
        }

        if (body.String("AcceptMixedVolumesOf") is { Length: > 0 } stack)
        {
            await draft.AssumeAsync(transaction => GivenUpRestores.Accept(transaction, stack), request.Aborted);
        }

        var before = draft.View;
        var planner = new Planner<GoObject>(draft, new Format(request, networks, services), request.Aborted)
        {
            RecreatesNetworks = body.Bool("RecreateNetworks"),
        };
        var steps = await planner.PlanAsync(removals, nets, secrets, configs, specs);
        await PolicyCuts.WarnAsync(before, draft.View, steps, () => traffic.ReadAsync(before).WaitAsync(request.Aborted));
        await request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            json.List("Steps", steps, Write);
            json.WriteEndObject();
        });
    }

    private static void Write(Utf8JsonWriter json, PlanStep step)
    {
        json.WriteStartObject();
        json.WriteString("Kind", step.Kind);
        json.WriteString("Name", step.Name);
        json.WriteString("ID", step.Id);
        json.WriteNumber("Version", step.Version);
        json.WriteString("Action", step.Action);
        json.List("Changes", step.Changes, static (json, change) =>
        {
            json.WriteStartObject();
            json.WriteString("Field", change.Field);
            json.WriteString("From", change.From);
            json.WriteString("To", change.To);
            json.WriteBoolean("Restarts", change.Restarts);
            json.WriteEndObject();
        });
        json.WriteStartObject("Tasks");
        json.WriteNumber("Start", step.Tasks.Start);
        json.StringList("Stop", step.Tasks.Stop);
        json.StringList("Replace", step.Tasks.Replace);
        json.WriteNumber("Unplaced", step.Tasks.Unplaced);
        json.WriteString("Reason", step.Tasks.Reason);
        json.WriteEndObject();
        json.TrueIfSet("JobRunsAgain", step.JobRunsAgain);
        json.StringListIfAny("Users", step.Users);
        json.StringList("Moves", step.Moves);
        json.StringList("Warnings", [.. step.Warnings, .. step.Tasks.Warnings]);
        json.StringIfAny("Error", step.Error);
        json.WriteEndObject();
    }

    private sealed class Format(ApiRequest request, NetworkRoutes networks, ServiceRoutes services) : IPlanFormat<GoObject>
    {
        public string NameOf(GoObject body) => body.String("Name");

        public NetworkSpec ReadNetwork(GoObject body) => NetworkJson.Read(body);

        public NetworkSpec? ReadNewNetwork(GoObject body, StoreView view) => networks.ReadSwarmNetwork(body, () => view);

        public NetworkSpec? ReadSuccessor(GoObject body) => networks.ReadSwarmSpec(body);

        public SecretSpec ReadSecret(GoObject body) => SecretJson.ReadSecret(body);

        public ConfigSpec ReadConfig(GoObject body) => SecretJson.ReadConfig(body);

        public ServiceSpec ReadService(GoObject body, List<string> warnings)
        {
            var spec = ServiceRoutes.ReadSpec(request, body);
            warnings.AddRange(ServiceWarnings.Of(spec));
            return spec;
        }

        public void WriteService(Utf8JsonWriter json, string name, ServiceSpec spec) => ServiceSpecJson.Write(json, name, spec);

        public string DriverOf(Network network) => NetworkJson.DriverName(network);

        public string NetworkId(StoreView view, string key) => services.NetworkId(view, key);

        public bool IsBadBody(Exception error) => error is ConversionException or GoJsonException;
    }
}
