using System.Text.Json;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.Diagnostics.Traffic;
using SwarmNet.Features.Planning;
using SwarmNet.Features.Policy;
using static SwarmNet.Features.RequestLimits;

namespace SwarmNet.Features.Deployments;

/// <summary>Answers <see cref="PlanCalls.Plan"/>.</summary>
internal sealed class PlanRoutes(Func<ClusterAccess> cluster, NetworkRoutes networks, ServiceRoutes services, TrafficMap traffic)
{
    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
        [PlanCalls.Plan.Map(new PlanRoutes(
            api.Cluster, NetworkRoutes.For(api), new ServiceRoutes(api), TrafficRoutes.MapOf(api)).PlanAsync)];

    private static List<GoObject> ObjectsOf(List<JsonElement> bodies, string type) => bodies.ConvertAll(body => body.AsObject(type));

    private async Task<PlanAnswer> PlanAsync(ApiRequest request, None _, PlanRequest body)
    {
        await using var draft = new SwarmDraft(cluster().Store, request.Caller.Admission);
        var removals = body.RemoveServices;
        var (nets, specs) = (ObjectsOf(body.Networks, "NetworkCreateRequest"), ObjectsOf(body.Services, "ServiceSpec"));
        var (secrets, configs) = (ObjectsOf(body.Secrets, "SecretSpec"), ObjectsOf(body.Configs, "ConfigSpec"));
        if (removals.Count + nets.Count + secrets.Count + configs.Count + specs.Count is > MaxObjects and var count)
        {
            throw new ApiException(400, $"a plan takes at most {MaxObjects} objects, and this one has {count}: divide it");
        }

        if (body.AcceptMixedVolumesOf is { Length: > 0 } stack)
        {
            await draft.AssumeAsync(transaction => GivenUpRestores.Accept(transaction, stack), request.Aborted);
        }

        var before = draft.View;
        var planner = new Planner<GoObject>(draft, new Format(request, networks, services), request.Aborted)
        {
            RecreatesNetworks = body.RecreateNetworks,
            RestoresSecrets = body.OldSecrets,
        };
        var steps = await planner.PlanAsync(removals, nets, secrets, configs, specs);
        await PolicyCuts.WarnAsync(before, draft.View, steps, () => traffic.ReadAsync(before).WaitAsync(request.Aborted));
        steps.ForEach(step => step.Warnings.AddRange(step.Tasks.Warnings));
        return new() { Steps = steps };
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
