using System.Text.Json.Nodes;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.RemoteAccess;

/// <summary>Asks the Engine API of any node, from any manager. The answer is JSON of at most 16 MiB within a minute, of whatever shape that node likes; null for none.</summary>
/// <param name="nodeId">The node; this manager's own too.</param>
/// <param name="method">HTTP method.</param>
/// <param name="target">Path and query, of a request that managers may send to nodes.</param>
/// <param name="body">JSON to send; null for none.</param>
/// <param name="cancellationToken">Gives up.</param>
/// <param name="declared">The reach of a declared call; null for a route of Docker's.</param>
/// <exception cref="ApiException">The node's own refusal; 403 by the swarm's policy; 502 to 504 when it is out of reach or its answer is none.</exception>
internal delegate Task<JsonNode?> AskNode(
    string nodeId, string method, string target, JsonNode? body, CancellationToken cancellationToken, ReachLevel? declared = null);
