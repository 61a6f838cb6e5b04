using System.Net;

namespace SwarmNet.Agent.Network;

/// <summary>The <see cref="IngressView"/> of each set of networks, which its tasks share. Callers hold the gate.</summary>
internal sealed class IngressViews(OverlayNetworks overlays)
{
    private readonly List<(IReadOnlyList<string> NetworkIds, IngressView View)> _views = [];

    /// <param name="ingress">The ingress network.</param>
    /// <param name="networkIds">All networks of a task.</param>
    public IngressView Of(OverlayState ingress, IReadOnlyList<string> networkIds)
    {
        if (_views.Find(known => known.NetworkIds.SequenceEqual(networkIds)).View is not { } view)
        {
            var others = overlays.InLookupOrder(networkIds).Where(network => !network.Parameters.IsIngress);
            view = new IngressView(ingress.Parameters, ingress.Records, ingress.IsHiddenFromTasks, others.Select(other => other.Records));
            _views.Add(([.. networkIds], view));
        }

        return view;
    }

    /// <summary>Takes up a change of a network, and returns the VIPs whose service may differ for a task; null = any.</summary>
    /// <param name="networkId">The network.</param>
    /// <param name="change">Null when it is gone.</param>
    public HashSet<IPAddress>? Follow(string networkId, RecordsChange? change)
    {
        if (change is not { IsWhole: false })
        {
            // The network has new records. Only the views that a task still asks for are made again.
            _views.RemoveAll(known => known.NetworkIds.Contains(networkId));
            return null;
        }

        var concerned = _views.Where(known => known.NetworkIds.Contains(networkId));
        return [.. change.VirtualAddresses, .. concerned.SelectMany(known => known.View.Follow(change))];
    }
}
