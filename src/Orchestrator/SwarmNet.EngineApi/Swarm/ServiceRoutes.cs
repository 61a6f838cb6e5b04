using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Swarm;

/// <summary>The routes under <c>/services</c>, logs excepted.</summary>
internal sealed class ServiceRoutes(RouteContext api)
{
    // From this version on the service-level list is ignored; older clients have no other.
    private static readonly ApiVersion TaskNetworksOnly = new(1, 44);

    public IEnumerable<ApiRoute> All =>
    [
        new("GET", "/services", ListAsync),
        new("POST", "/services/create", CreateAsync),
        new("GET", "/services/{id}", InspectAsync),
        new("DELETE", "/services/{id}", RemoveAsync),
        new("POST", "/services/{id}/update", UpdateAsync),
    ];

    private Task ListAsync(ApiRequest request)
    {
        var view = api.Cluster().View;
        var filters = request.Filters().Allow("id", "name", "label", "mode", "runtime");
        var withStatus = request.QueryBool("status");
        var hasRuntime = filters.Has("runtime");
        var services = ListCandidates.Of(view.Services, filters).Where(service =>
            filters.IsPrefix("id", service.Id)
            && filters.IsPrefix("name", service.Spec.Annotations.Name)
            && filters.Labels("label", service.Spec.Annotations.Labels)
            && filters.Is("mode", Words.Of(service.Spec.ModeCase))
            && (hasRuntime ? filters.Is("runtime", Words.RuntimeOf(service.Spec.Task)) : Words.RuntimeOf(service.Spec.Task) == "container"));
        return request.WriteListAsync(services.OrderBy(service => service.Id, StringComparer.Ordinal), (json, service) =>
        {
            var status = withStatus ? new ApiTopic.StatusSection(view, service, ServiceTaskCounts.Of(view, service)) : null;
            ServiceJson.Write(json, service, status?.Counts, statusFields: status is null ? null : api.Fields(status));
        });
    }

    private Task InspectAsync(ApiRequest request)
    {
        var service = ObjectLookup.Service(api.Cluster().View, request["id"]);
        var insertDefaults = request.QueryBool("insertDefaults");
        return request.WriteJsonAsync(200, json => ServiceJson.Write(json, service, insertDefaults: insertDefaults));
    }

    private async Task CreateAsync(ApiRequest request)
    {
        var spec = ReadSpec(request, await request.ReadObjectAsync("ServiceSpec"));
        var access = api.Cluster();
        if (spec.Annotations.Name.Length == 0)
        {
            spec.Annotations.Name = RandomNames.Next(Random.Shared);
        }

        ResolveNetworks(access.View, spec);
        SetCredentials(spec, RegistryAuth(request));
        var earlier = access.View;
        var notes = Complete(request, earlier, stored: null, spec);
        var service = await access.ControlFor(request).CreateServiceAsync(spec, request.Aborted);
        await request.WriteJsonAsync(201, json =>
        {
            json.WriteStartObject();
            json.WriteString("ID", service.Id);
            json.StringListIfAny("Warnings", [.. notes, .. Warnings(new(request, earlier, access.View, null, service), spec)]);
            json.WriteEndObject();
        });
    }

    private async Task UpdateAsync(ApiRequest request)
    {
        var body = await request.ReadObjectAsync("ServiceSpec");
        var version = request.ObjectVersion("service");
        var source = request.Query("registryAuthFrom");
        if (source is not ("" or "spec" or "previous-spec"))
        {
            throw new ApiException(400, $"invalid registryAuthFrom '{source}'");
        }

        var access = api.Cluster();
        var spec = ReadSpec(request, body);
        ResolveNetworks(access.View, spec);
        var service = ObjectLookup.Service(access.View, request["id"]);
        SetCredentials(spec, RegistryAuth(request) is { Length: > 0 } sent ? sent : KeptCredentials(source, service));
        var rollback = request.Query("rollback") switch
        {
            "" or "none" => RollbackMode.None,
            "previous" => RollbackMode.Previous,
            var word => throw new ApiException(400, $"unrecognized rollback option {word}"),
        };
        var earlier = access.View;
        var notes = rollback == RollbackMode.None ? Complete(request, earlier, service.Spec, spec) : [];
        var updated = await access.ControlFor(request).UpdateServiceAsync(service.Id, version, spec, rollback, request.Aborted);
        List<string> warnings = [.. notes, .. Warnings(new(request, earlier, access.View, service, updated), spec)];
        await request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            if (warnings.Count > 0)
            {
                json.StringList("Warnings", warnings);
            }
            else
            {
                json.WriteNull("Warnings");
            }

            json.WriteEndObject();
        });
    }

    private async Task RemoveAsync(ApiRequest request)
    {
        var access = api.Cluster();
        var earlier = access.View;
        var removed = await access.ControlFor(request).RemoveServiceAsync(ObjectLookup.Service(earlier, request["id"]).Id, request.Aborted);

        // Docker's answer has no body, and its clients read none.
        var warnings = api.Warnings(new ApiTopic.Change(request, earlier, access.View, removed, null)).ToList();
        await (warnings.Count == 0 ? request.WriteEmptyAsync(200) : request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            json.StringList("Warnings", warnings);
            json.WriteEndObject();
        }));
    }

    public static ServiceSpec ReadSpec(ApiRequest request, GoObject body)
    {
        var spec = ServiceSpecJson.Read(body);
        if (request.Version >= TaskNetworksOnly)
        {
            spec.Networks.Clear();
        }

        return spec;
    }

    /// <summary>A specification that is part of a larger request. Without credentials, it keeps those that the service has.</summary>
    public ServiceSpec ReadResolved(ApiRequest request, GoObject body, StoreView view, string credentials)
    {
        var spec = ReadSpec(request, body);
        ResolveNetworks(view, spec);
        var stored = view.Services.FindByName(spec.Annotations.Name);
        SetCredentials(spec, credentials.Length > 0 || stored is null ? credentials : KeptCredentials("spec", stored));
        return spec;
    }

    /// <summary>The id of a network that a service names. Throws <see cref="ApiException"/>.</summary>
    public string NetworkId(StoreView view, string key)
    {
        try
        {
            return ObjectLookup.Network(view, key).Id;
        }
        catch (ApiException) when (api.Options.Networks?.Find(key) is { } local)
        {
            throw new ApiException(
                403,
                $"The network {local.Name} cannot be used with services. Only networks scoped to the swarm can be used, "
                + "such as those created with the overlay driver.");
        }
    }

    private static List<string> Complete(ApiRequest request, StoreView view, ServiceSpec? stored, ServiceSpec spec) =>
        [.. view.Features.OfType<DaemonFeature>().SelectMany(feature => feature.CompleteRequest(request, view, stored, spec))];

    private List<string> Warnings(ApiTopic.Change change, ServiceSpec spec) =>
        [.. ServiceWarnings.Of(spec, change.Later.Nodes.All), .. api.Warnings(change with { Requested = spec })];

    // Names become ids: the store and the allocator know networks by id only.
    private void ResolveNetworks(StoreView view, ServiceSpec spec)
    {
        foreach (var network in spec.Task.Networks.Concat(spec.Networks))
        {
            try
            {
                network.Target = NetworkId(view, network.Target);
            }
            catch (ApiException missing) when (missing.Status == 404)
            {
                // Docker forgets the status of this one.
                throw new ApiException(500, missing.Message);
            }
        }
    }

    private static string RegistryAuth(ApiRequest request) => request.Http.Request.Headers["X-Registry-Auth"].ToString();

    private static string KeptCredentials(string source, Service service) => source switch
    {
        not "previous-spec" => service.Spec.Task?.Container?.PullOptions?.RegistryAuth ?? "",
        _ when service.PreviousSpec is null => throw new ApiException(400, "service does not have a previous spec"),
        _ => service.PreviousSpec.Task?.Container?.PullOptions?.RegistryAuth ?? "",
    };

    private static void SetCredentials(ServiceSpec spec, string credentials)
    {
        if (credentials.Length > 0 && spec.Task.Container is { } container)
        {
            container.PullOptions = new ContainerSpec.Types.PullOptions { RegistryAuth = credentials };
        }
    }
}
