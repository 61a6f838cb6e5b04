using System.Collections.Concurrent;
using System.Threading.Channels;
using Grpc.Core;
using SwarmNet.Features.FileSets;
using SwarmNet.Manager.Certificates;

namespace SwarmNet.Features.ImageRelay;

/// <summary>
/// Relays images between nodes, for one term of leadership. A receiver names a task of its own, or a copy that it was ordered to
/// fetch. What is pinned by digest or ID may come from any node, for the receiver verifies it; what a tag stands for only a manager may
/// say. The files of Compose projects travel in the same way.
/// </summary>
internal sealed class ImageBrokerService(ClusterStore store, TimeProvider time, CancellationToken ended) : ImageBroker.ImageBrokerBase
{
    /// <summary>Most nodes that a task tries.</summary>
    public const int MaxSources = 5;

    public const int DigestLength = 71;

    // One plan for many changes. A plan reads every node, so the pause is this long for each so many nodes.
    private const int NodesPerGather = 250;
    private static readonly TimeSpan s_gather = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<string, OfferingNode> _nodes = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, int> _fetches = new(StringComparer.Ordinal);

    // One item for each transfer that runs. No semaphore: a disposable service would be disposed after every call.
    private readonly Channel<bool> _running = Channel.CreateBounded<bool>(ImageSharing.MaxTransfers);

    private readonly Channel<bool> _replan =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    /// <summary>Where the images without a registry are now.</summary>
    public ImageCopies Copies => new(store.View, _nodes.Where(node => node.Value.HasOffered).ToDictionary());

    /// <summary>Tasks that are not in the store, and for which a <see cref="Prefetcher"/> has their nodes fetch now. By ID.</summary>
    public ConcurrentDictionary<string, SwarmTask> ExpectedTasks { get; } = new(StringComparer.Ordinal);

    public bool IsCopying(string imageId) => _nodes.Values.Any(node => node.IsOrderedToCopy(imageId));

    /// <summary>Keeps the nodes' orders up to date until the term ends.</summary>
    public async Task OrderCopiesAsync(CancellationToken cancellationToken)
    {
        // The filter only wakes the loop, which reads the whole store.
        using var watcher = store.Watch(change =>
        {
            if (change.Subject is Service or Secret { Deployment: not null }
                || (change.Subject is Node && StateOf(change.Before) != StateOf(change.After)))
            {
                _replan.Writer.TryWrite(true);
            }

            return false;
        });

        // After a failure, the plan that was due is made again.
        _replan.Writer.TryWrite(true);
        await foreach (var _ in _replan.Reader.ReadAllAsync(cancellationToken))
        {
            foreach (var (id, orders) in Copies.Plan())
            {
                if (_nodes.GetValueOrDefault(id)?.TryOrder(orders) == false)
                {
                    _replan.Writer.TryWrite(true);
                }
            }

            await Task.Delay(s_gather * (1 + (_nodes.Count / NodesPerGather)), time, cancellationToken);
        }

        static (NodeState?, bool?) StateOf(object? node) => ((node as Node)?.Status?.State, (node as Node)?.Description?.HasOwnEngine);
    }

    /// <inheritdoc/>
    public override async Task ListenImageRequests(ListenImageRequestsRequest request, IServerStreamWriter<ImageRequest> responseStream, ServerCallContext context)
    {
        var (nodeId, node) = (context.CallerNode(), new OfferingNode(context.Caller()!.Role == SwarmRoles.Manager));
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, ended);
        _nodes.AddOrUpdate(nodeId, node, (_, old) =>
        {
            old.Close();
            return node;
        });
        try
        {
            await responseStream.SendAsync(new ImageRequest(), ending.Token);
            await foreach (var wanted in node.Requests.ReadAllAsync(ending.Token))
            {
                await responseStream.SendAsync(wanted, ending.Token);
            }
        }
        finally
        {
            _nodes.TryRemove(KeyValuePair.Create(nodeId, node));
            node.Close();
            _replan.Writer.TryWrite(true);
        }
    }

    /// <inheritdoc/>
    public override Task<OfferImagesResponse> OfferImages(OfferImagesRequest request, ServerCallContext context)
    {
        if (request.Keys.Count > ImageSharing.MaxOffers)
        {
            throw Refusal(StatusCode.InvalidArgument, $"a node may offer at most {ImageSharing.MaxOffers} images");
        }

        var node = _nodes.GetValueOrDefault(context.CallerNode()) ?? throw Refusal(StatusCode.FailedPrecondition, "a node must listen for requests before it offers images");
        node.Offer(request);
        _replan.Writer.TryWrite(true);
        return Task.FromResult(new OfferImagesResponse());
    }

    /// <inheritdoc/>
    public override async Task<PublishImageResponse> PublishImage(PublishImageRequest request, ServerCallContext context) =>
        _nodes.GetValueOrDefault(context.CallerNode())?.Find(request.RequestId) is { } transfer && await transfer.WriteAsync(request, context.CancellationToken)
            ? new PublishImageResponse()
            : throw Refusal(StatusCode.NotFound, "nobody waits for this from this node");

    /// <inheritdoc/>
    public override Task<FindImageResponse> FindImage(FindImageRequest request, ServerCallContext context)
    {
        // In random order: the load spreads, and the next task does not meet the same bad ones.
        var sources = SourcesOf(NeedOf(request.TaskId, request.OrderedImage, request.FileSetId, context), _nodes).Shuffle()
            .OrderByDescending(source => source.IsManager).Take(MaxSources);
        return Task.FromResult(new FindImageResponse { Sources = { sources } });
    }

    /// <inheritdoc/>
    public override async Task FetchImage(FetchImageRequest request, IServerStreamWriter<ImageChunk> responseStream, ServerCallContext context)
    {
        var need = NeedOf(request.TaskId, request.OrderedImage, request.FileSetId, context);
        if (request.Part.Length is not (0 or DigestLength))
        {
            throw Refusal(StatusCode.InvalidArgument, "a part of an image is named by its sha256 digest");
        }

        if (!_nodes.TryGetValue(request.NodeId, out var node) || !SourcesOf(need, [KeyValuePair.Create(request.NodeId, node)]).Any())
        {
            throw Refusal(StatusCode.NotFound, "it is no source of this image");
        }

        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, ended);
        try
        {
            if (_fetches.AddOrUpdate(need.NodeId, 1, (_, count) => count + 1) > ImageSharing.MaxTransfersPerNode)
            {
                throw Refusal(StatusCode.ResourceExhausted, $"a node may fetch at most {ImageSharing.MaxTransfersPerNode} parts of images at a time");
            }

            var wanted =
                new ImageRequest { Id = Identifiers.New(), Image = need.Image, Part = request.Part, FileSetId = request.FileSetId };
            await RelayInTurnAsync(node, wanted, responseStream, ending.Token);
        }
        finally
        {
            _fetches.AddOrUpdate(need.NodeId, 0, (_, count) => count - 1);
            _fetches.TryRemove(KeyValuePair.Create(need.NodeId, 0));
        }
    }

    private async Task RelayInTurnAsync(OfferingNode node, ImageRequest request, IServerStreamWriter<ImageChunk> receiver, CancellationToken cancellationToken)
    {
        await _running.Writer.WriteAsync(true, cancellationToken);
        try
        {
            await node.RelayAsync(request, receiver, time, cancellationToken);
        }
        finally
        {
            _running.Reader.TryRead(out _);
        }
    }

    private Need NeedOf(string taskId, string orderedImage, string fileSetId, ServerCallContext context)
    {
        var nodeId = context.CallerNode();
        if (fileSetId.Length > 0)
        {
            var isAllowed = taskId.Length > 0
                ? FileSetLabel.Of(TaskOf(taskId, context)).Values.Any(files => files.Id == fileSetId)
                : _nodes.GetValueOrDefault(nodeId)?.IsOrderedToCopy(fileSetId) == true || IsManager(context);
            return isAllowed ? new(nodeId, $"@{fileSetId}", fileSetId)
                : throw Refusal(StatusCode.PermissionDenied, "a node gets only the files that it is to mount or to keep");
        }

        if (orderedImage.Length == 0)
        {
            var container = TaskOf(taskId, context).Spec.Container;
            return new(nodeId, container.Image, LocalImage.Of(container)?.Id);
        }

        return Grammar.ImageParts.Split(orderedImage).Digest is { } id && _nodes.GetValueOrDefault(nodeId)?.IsOrderedToCopy(id) == true
            ? new(nodeId, $"image@{id}", id)
            : throw Refusal(StatusCode.PermissionDenied, "this node has no order to copy the image");
    }

    // A manager completes a client's files from their earlier version. A demoted node still has its certificate.
    private bool IsManager(ServerCallContext context) =>
        context.Caller()!.Role == SwarmRoles.Manager && store.View.Nodes.Get(context.CallerNode())?.Role == NodeRole.Manager;

    // A global service's task has its node before the scheduler has agreed to it.
    private SwarmTask TaskOf(string id, ServerCallContext context) =>
        (store.View.Tasks.Get(id) ?? ExpectedTasks.GetValueOrDefault(id))
            is { Spec.Container: not null, Status.State: >= TaskState.Assigned, DesiredState: <= TaskState.Complete } task
        && task.NodeId == context.CallerNode() && !task.IsFinished()
            ? task
            : throw Refusal(StatusCode.PermissionDenied, "a node gets only the images of tasks that it is to run");

    private IEnumerable<ImageSource> SourcesOf(Need need, IEnumerable<KeyValuePair<string, OfferingNode>> candidates)
    {
        var (view, image) = (store.View, need.Image);
        var key = need.Id is null ? ImageSharing.KeyOf(image) : ImageSharing.KeyOfId(need.Id);
        var platform = view.Nodes.Get(need.NodeId)?.Description?.Platform;
        foreach (var (id, offering) in candidates)
        {
            // A name can stand for another image on another platform, but an ID cannot.
            if (id != need.NodeId && offering.Offers(key) && view.Nodes.Get(id) is { } node
                && (need.Id is not null || Equals(node.Description?.Platform, platform)))
            {
                // A demoted node still has its certificate.
                var isManager = offering.HasManagerCertificate && node.Role == NodeRole.Manager;
                if (isManager || ImageSharing.IsPinned(image))
                {
                    yield return new ImageSource { NodeId = id, IsManager = isManager };
                }
            }
        }
    }

    private static RpcException Refusal(StatusCode code, string sentence) => new(new Status(code, sentence));

    /// <summary>An image that a node may fetch. <paramref name="Id"/> is set if it is pinned by its content.</summary>
    private sealed record Need(string NodeId, string Image, string? Id);
}
