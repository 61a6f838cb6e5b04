using System.Net;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Networks;
using SwarmNet.EngineApi.Events;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Swarm;

/// <summary><c>network connect</c> and <c>disconnect</c> for containers of this daemon's own engine.</summary>
internal sealed class NetworkConnections(
    Func<ClusterAccess?> manager, ISwarmNode node, ILocalNetworks? local, IContainerEngine? containers, LocalEvents events)
{
    public async Task ConnectAsync(ApiRequest request)
    {
        var body = await request.ReadObjectAsync("ConnectOptions");
        var (container, key) = (ContainerOf(body), request["id"]);
        var settings = body.Object("EndpointConfig", "EndpointSettings");

        // As in Docker, a mistake in the settings is reported before one in the choice of the network.
        _ = ContainerConfigJson.ReadEndpoint(key, settings, container.Config.Host.RefusesDefaultAliases);
        var network = LocalName(key) ?? await FindAsync(request) switch
        {
            { Spec.Attachable: false } => throw new ApiException(403, AttachRefusal.Explain(
                $"Could not attach to network {key}: rpc error: code = PermissionDenied desc = network {key} not manually attachable")),
            var found => found?.Spec.Annotations.Name ?? key,
        };
        if (container.IsRunning && container.Endpoints.FirstOrDefault(endpoint => endpoint.IsOf(network)) is { } present)
        {
            var swarm = present.Lease is null ? "" : $": {container.Name} is already attached to network {network}";
            throw new ApiException(403, $"endpoint with name {container.Name} already exists in network {network}{swarm}");
        }

        var wanted = ContainerConfigJson.ReadEndpoint(network, settings, container.Config.Host.RefusesDefaultAliases);
        CheckAddresses(wanted, local?.Find(network));
        if (wanted is { Aliases: [], Links: [], IPv4Address: "", IPv6Address: "", MacAddress: "", GatewayPriority: 0 })
        {
            // A stopped container may be on this network already, and keeps its settings there.
            wanted = container.Config.Host.RequestOf(network);
        }

        await containers!.ConnectAsync(container.Id, network, wanted, request.Aborted);
        events.Endpoints("connect", Runtime.ContainerRoutes.Find(containers, container.Id), container);
        await request.WriteEmptyAsync(200);
    }

    public async Task DisconnectAsync(ApiRequest request)
    {
        var (container, key) = (ContainerOf(await request.ReadObjectAsync("DisconnectOptions")), request["id"]);

        // Also from a network that is gone, without which it could start again.
        var isOwn = container.Config.Host.NetworkKeys().Contains(key) || (key, container.Config.Host.NetworkMode) is ("none", "none");
        var network = isOwn ? key : LocalName(key) ?? (await FindAsync(request))?.Spec.Annotations.Name ?? key;
        await containers!.DisconnectAsync(container.Id, network, request.Aborted);
        events.Endpoints("disconnect", container, Runtime.ContainerRoutes.Find(containers, container.Id));
        await request.WriteEmptyAsync(200);
    }

    /// <summary>Without this, a stopped container would hear of a wrong address only at its next start.</summary>
    private static void CheckAddresses(EndpointRequest wanted, LocalNetwork? network)
    {
        foreach (var (address, subnet) in new[] { (wanted.IPv4Address, network?.Subnet), (wanted.IPv6Address, network?.IPv6Subnet) })
        {
            if (IPAddress.TryParse(address, out var given) && IPNetwork.TryParse(subnet, out var range) && !range.Contains(given))
            {
                throw new ApiException(
                    400, $"invalid config for network {network!.Name}: no configured subnet contains IP address {address}");
            }
        }
    }

    private string? LocalName(string key) => OwnNetworks.Find(local, manager(), key) switch
    {
        { Name: "host" } => throw new ApiException(403, "container cannot be disconnected from host network or connected to host network"),
        { Name: var name } => name,
        null => null,
    };

    /// <summary>The swarm's network; null on a worker that does not use it, which hears whether there is one when it asks for an address.</summary>
    private async Task<Network?> FindAsync(ApiRequest request)
    {
        const int ShortId = 12;
        var key = request["id"];
        return manager() is { } access ? ObjectLookup.Network(access.View, key)
            : node.Status.State == LocalNodeState.Inactive ? throw new ApiException(404, $"network {key} not found")
            : (await node.ListNetworksInUseAsync(request.Aborted)).Select(use => use.Network)
                .FirstOrDefault(network => network.Spec.Annotations.Name == key || (key.Length >= ShortId && network.Id.StartsWith(key, StringComparison.Ordinal)));
    }

    private ContainerRecord ContainerOf(GoObject body)
    {
        var container = Runtime.ContainerRoutes.Find(containers, body.String("Container"));
        return container.Config.Owner.Length == 0 ? container : throw OnlyByService();
    }

    public static ApiException OnlyByService() => new(403, "tasks of a swarm get their networks from their service: \"docker service update --network-add\" changes them");
}
