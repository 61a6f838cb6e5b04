using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.RemoteAccess;
using SwarmNet.Manager;

namespace SwarmNet.EngineApi;

/// <summary>A whole feature in the daemon.</summary>
/// <param name="Feature">Its manager part, node parts, gRPC roles, labels and findings.</param>
/// <param name="Routes">Its routes, each with its <see cref="ApiRoute.Rights"/>.</param>
internal sealed record FeatureEntry(ManagerFeature Feature, params Func<RouteContext, IEnumerable<ApiRoute>>[] Routes);

/// <summary>What the API server gives to features for making their routes.</summary>
/// <param name="Options">The node, its engine and the clock.</param>
/// <param name="Cluster">This node's manager. It throws the 503 that tells why there is none.</param>
/// <param name="AskNode">Calls the API of any node.</param>
internal sealed record RouteContext(EngineApiOptions Options, Func<ClusterAccess> Cluster, AskNode AskNode);
