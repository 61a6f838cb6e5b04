using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.NewNodes;

/// <summary>Tries whether a node carries overlay traffic.</summary>
/// <param name="view">The store.</param>
/// <param name="node">The node.</param>
/// <param name="witnesses">At least one node to try it with; the leader, if it is one of them, is the first.</param>
/// <param name="cancellationToken">Gives up.</param>
/// <returns>No fault when it does; held only when the fault is shown to be its own; null when nothing could be found out.</returns>
public delegate Task<NodeAdmission?> AdmissionTrial(StoreView view, Node node, IReadOnlyList<Node> witnesses, CancellationToken cancellationToken);
