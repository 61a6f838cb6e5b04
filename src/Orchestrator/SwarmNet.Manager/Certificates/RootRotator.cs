using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Certificates;

/// <summary>
/// Takes a swarm through a rotation of its root (SwarmKit <c>ca/reconciler.go</c>): asks the nodes to renew, a batch at a time, and when all have a certificate
/// of the next root makes that the trusted one. All that it knows stands in the store.
/// </summary>
internal sealed class RootRotator : IReconciler
{
    /// <summary>Nodes that renew at a time. One that is down takes no place.</summary>
    public const int Batch = 30;

    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);

    public DateTimeOffset? Due { get; private set; }

    public bool Wants(in StoreEvent change) => change.Subject is Cluster { RootCa.RootRotation: not null };

    public void Reset(StoreView view, DateTimeOffset now) => Due = view.Cluster?.RootCa?.RootRotation is null ? null : now;

    public void Observe(in StoreEvent change, DateTimeOffset now) => Due ??= now;

    public WriteBatch? Plan(StoreView view, DateTimeOffset now)
    {
        if (RotationProgress.Of(view.Cluster) is not { } progress)
        {
            Due = null;
            return null;
        }

        // A write that is not stored is planned again by the next look.
        Due = now + s_period;
        var batch = new WriteBatch();
        if (IsOver(view, progress))
        {
            batch.Add(Finish);
            return batch;
        }

        var managersWait = view.Nodes.All.Any(progress.TrustsEarlierRoot);
        var next = view.Nodes.All.Where(node =>
            IsReady(node) && node.Certificate is not null && !IsRenewing(node) && !progress.HasMoved(node) && !(managersWait && node.Role == NodeRole.Manager));
        foreach (var node in next.Take(Batch - view.Nodes.All.Count(IsRenewing)))
        {
            batch.Add(transaction => Ask(transaction, node));
        }

        return batch.Count > 0 ? batch : null;
    }

    private static bool IsReady(Node node) => node.Status?.State == NodeState.Ready;

    private static bool IsRenewing(Node node) => IsReady(node) && node.Certificate?.Status?.State == IssuanceStatus.Types.State.IssuanceRotate;

    // What is signed afterwards comes without the old root's word for it, which the nodes need until they have heard of the new one.
    private static bool IsOver(StoreView view, RotationProgress progress) => view.Nodes.All.All(node => progress.HasMoved(node) && !IsRenewing(node));

    private static bool Ask(StoreTransaction transaction, Node planned)
    {
        if (transaction.View.Nodes.Get(planned.Id) is not { } stored || !planned.Certificate.Equals(stored.Certificate))
        {
            return false;
        }

        var node = stored.Clone();
        node.Certificate.Status = new IssuanceStatus { State = IssuanceStatus.Types.State.IssuanceRotate };
        transaction.Update(node);
        return true;
    }

    private static bool Finish(StoreTransaction transaction)
    {
        if (RotationProgress.Of(transaction.View.Cluster) is not { } progress || !IsOver(transaction.View, progress))
        {
            return false;
        }

        var cluster = transaction.View.Cluster!.Clone();
        RootChange.Trust(cluster.RootCa, cluster.RootCa.RootRotation.CaCert, cluster.RootCa.RootRotation.CaKey);
        var former = cluster.Spec.CaConfig?.ExternalCas.Where(server => !server.CaCert.Equals(cluster.RootCa.CaCert)).ToList() ?? [];
        former.ForEach(server => cluster.Spec.CaConfig!.ExternalCas.Remove(server));
        transaction.Update(cluster, isSpecified: former.Count > 0);
        return true;
    }
}
