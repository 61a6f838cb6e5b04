using SwarmNet.Manager.Orchestrators;

namespace SwarmNet.Features.ImageRelay;

/// <summary>Decides which nodes fetch a copy of an image without a registry, so that it survives the loss of any one node. Pure.</summary>
/// <param name="view">The store.</param>
/// <param name="offering">The nodes that have told what they have, by their IDs.</param>
internal sealed class ImageCopies(StoreView view, IReadOnlyDictionary<string, OfferingNode> offering)
{
    private const int Copies = 2;

    private readonly List<Node> _nodes =
        [.. view.Nodes.All.Where(node => node is { Description.HasOwnEngine: true, Status.State: NodeState.Ready })];

    /// <summary>Two, or fewer in a smaller swarm.</summary>
    public int Wanted => Math.Min(Copies, _nodes.Count);

    /// <summary>Each image that a service runs, or that it or its stack can roll back to, once, with one of those services.</summary>
    private IEnumerable<(LocalImage Image, Service Service, ContainerSpec Container)> Pinned() => (
        from service in view.Services.All.Concat(DeploymentRecords.KeptSpecs(view).Select(spec => new Service { Spec = spec }))
        from spec in new[] { service.Spec, service.PreviousSpec, service.Hold?.EarlierSpec }
        let image = LocalImage.Of(spec?.Task?.Container)
        where image is not null
        orderby PullPolicyLabel.Of(spec!.Task.Container) == PullPolicy.Never
        select (Image: image, Service: service, spec!.Task.Container)).DistinctBy(pinned => pinned.Image.Id);

    public List<Node> HoldersOf(string imageId)
    {
        var key = ImageSharing.KeyOfId(imageId);
        return _nodes.FindAll(node => offering.GetValueOrDefault(node.Id)?.Offers(key) == true);
    }

    public IEnumerable<string> FailuresOf(string imageId) =>
        from node in _nodes
        let failure = offering.GetValueOrDefault(node.Id)?.FailureOf(imageId)
        where failure is not null
        select $"{Wording.Name(node)}: {failure}";

    /// <summary>The orders for each node that can follow them.</summary>
    public Dictionary<string, ImageOrders> Plan()
    {
        var pinned = Pinned().ToList();
        var kept = pinned.Select(one => ImageSharing.KeyOfId(one.Image.Id)).Order().ToList();
        var orders = _nodes.Where(node => offering.ContainsKey(node.Id))
            .ToDictionary(node => node.Id, _ => new ImageOrders { KeptKeys = { kept } });
        foreach (var (image, service, container) in pinned.Where(one => PullPolicyLabel.Of(one.Container) != PullPolicy.Never))
        {
            if (HoldersOf(image.Id) is [var only] && SecondNode(image, service, only) is { } second)
            {
                orders[second.Id].Copies.Add(new ImageCopy { Image = container.Image, SizeBytes = image.SizeBytes });
            }
        }

        return orders;
    }

    /// <summary>Prefers a node that may run the service, and then a manager, so that no other worker learns the image needlessly.</summary>
    private Node? SecondNode(LocalImage image, Service service, Node first)
    {
        var constraints = GlobalPlanner.Constraints(service);
        return _nodes.Where(node => node != first && offering.TryGetValue(node.Id, out var offers) && offers.FailureOf(image.Id) is null)
            .OrderByDescending(node => offering[node.Id].IsOrderedToCopy(image.Id))
            .ThenByDescending(node => view.TasksOfService(service.Id).Any(task => task.NodeId == node.Id && task.IsRunnable()))
            .ThenByDescending(node => GlobalPlanner.IsEligible(constraints, node)).ThenByDescending(node => node.Role == NodeRole.Manager)
            .ThenBy(node => node.Id, StringComparer.Ordinal).FirstOrDefault();
    }
}
