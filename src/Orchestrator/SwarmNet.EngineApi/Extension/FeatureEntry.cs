using SwarmNet.EngineApi.Http;
using SwarmNet.Manager;

namespace SwarmNet.EngineApi;

/// <summary>A whole feature in the daemon.</summary>
/// <param name="Feature">Its manager part, node parts, gRPC roles, labels, findings, and additions to Docker's answers.</param>
/// <param name="Routes">The handlers of its declared calls.</param>
internal sealed record FeatureEntry(ManagerFeature Feature, params Func<RouteContext, IEnumerable<ApiRoute>>[] Routes);
