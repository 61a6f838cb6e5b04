using System.Runtime.CompilerServices;
using Grpc.Core;
using SwarmNet.Agent.Executor;
using SwarmNet.Agent.Network;
using SwarmNet.Agent.Session;
using SwarmNet.Ca;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.Features.FileSets;

namespace SwarmNet.Features.ImageRelay;

/// <summary>Images from and for the other nodes, through the manager of the current session.</summary>
/// <param name="images">The images of this node.</param>
/// <param name="files">The files of Compose projects on this node, which travel in the same way.</param>
internal sealed class PeerImages(ImageExchange images, FileSetStore files) : INodePart, ISessionFeature
{
    // Half of what the manager allows: it may still count a transfer that was just given up here.
    private const int Lanes = ImageSharing.MaxTransfersPerNode / 2;

    private static readonly TimeSpan s_findTimeout = TimeSpan.FromSeconds(5);

    private readonly KeyedLock _lanes = new();
    private readonly TaskCompletionSource _firstSession = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ImageBrokerLink? _broker;

    public ContainerExecutorOptions Configure(ContainerExecutorOptions options, NodeNetwork network)
    {
        files.Fetch = TakeFilesAsync;
        return options with { ImageFallback = TakeAsync };
    }

    /// <inheritdoc/>
    public async Task RunSessionAsync(ChannelBase control, ChannelBase bulk, CancellationToken cancellationToken)
    {
        var broker = _broker = new ImageBrokerLink(new(control), new(bulk));
        _firstSession.TrySetResult();
        try
        {
            await new ImagePublisher(images, files, broker, new ImageCopier(Keep, CopyAsync, TimeProvider.System))
                .RunAsync(cancellationToken);
        }
        finally
        {
            _broker = null;
            Keep(null);
        }
    }

    /// <summary>Takes a task's image from the first node that delivers it; its id.</summary>
    /// <exception cref="ImageException">None does; the message says what came of each.</exception>
    public Task<string> TakeAsync(SwarmTask task, CancellationToken cancellationToken) =>
        TakeAsync(new() { TaskId = task.Id }, task.Spec.Container.Image, LocalImage.Of(task.Spec.Container)?.SizeBytes, cancellationToken);

    private void Keep(IReadOnlySet<ulong>? keys)
    {
        images.Keep(keys);
        files.KeptKeys = keys;
    }

    private Task CopyAsync(ImageCopy copy, CancellationToken cancellationToken) => copy.FilesDigest.Length > 0
        ? TakeFilesAsync(new FileSet(copy.FilesStack, copy.FilesDigest, copy.SizeBytes), taskId: "", cancellationToken)
        : TakeAsync(new() { OrderedImage = copy.Image }, copy.Image, copy.SizeBytes, cancellationToken);

    private async Task TakeFilesAsync(FileSet wanted, string taskId, CancellationToken cancellationToken)
    {
        using var turn = await _lanes.EnterAsync($"{ImageSharing.KeyOfId(wanted.Id) % Lanes}", cancellationToken);
        if (files.Has(wanted))
        {
            return;
        }

        var failures = new List<string>();
        foreach (var source in await FindAsync(new() { TaskId = taskId, FileSetId = wanted.Id }, cancellationToken))
        {
            try
            {
                var request = new FetchImageRequest { TaskId = taskId, FileSetId = wanted.Id, NodeId = source.NodeId };
                await files.AddAsync(wanted, ReadAsync(request, cancellationToken), cancellationToken);
                return;
            }
            catch (Exception e) when (IsOfCall(e) || e is IOException or InvalidDataException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                failures.Add($"from node {source.NodeId}: {ReasonOf(e)}");
            }
        }

        throw new ImageException(ImageError.Unreachable, failures.Count > 0 ? string.Join("; ", failures) : "no other node offers them");
    }

    private async Task<string> TakeAsync(FindImageRequest need, string image, long? sizeBytes, CancellationToken cancellationToken)
    {
        if (!ImageReference.TryParse(image, out var name, out var error))
        {
            throw new ImageException(ImageError.Invalid, error);
        }

        var sources = await FindAsync(need, cancellationToken);
        if (sources.Count == 0)
        {
            throw new ImageException(ImageError.NotFound, name.Digest is null ? "no manager offers it, and workers are asked only for images with a digest" : "no other node offers it");
        }

        // Tasks of one image are in one lane, so it comes once.
        using var turn = await _lanes.EnterAsync($"{ImageSharing.KeyOf(name.ToString()) % Lanes}", cancellationToken);
        var failures = new List<string>();
        foreach (var source in sources)
        {
            try
            {
                var peer = new ImagePeer(source.IsManager, (part, token) => ReadAsync(
                    new() { TaskId = need.TaskId, OrderedImage = need.OrderedImage, NodeId = source.NodeId, Part = part }, token));
                return (await images.TakeAsync(name, peer, sizeBytes, cancellationToken)).Id;
            }
            catch (Exception e) when (IsOfCall(e) || e is ImageException { Error: not ImageError.NoSpace })
            {
                cancellationToken.ThrowIfCancellationRequested();
                failures.Add($"from node {source.NodeId}: {ReasonOf(e)}");
            }
        }

        throw new ImageException(ImageError.Unreachable, string.Join("; ", failures));
    }

    private ImageBrokerLink Broker => _broker ?? throw RpcError.Unavailable("this node has no session with a manager");

    // A session that ends disposes its connections.
    private static bool IsOfCall(Exception failure) => failure is RpcException or ObjectDisposedException;

    private static string ReasonOf(Exception failure) =>
        failure is ObjectDisposedException ? "this node's session with a manager has ended meanwhile" : failure.Reason();

    private async Task<IReadOnlyList<ImageSource>> FindAsync(FindImageRequest need, CancellationToken cancellationToken)
    {
        // A daemon resumes its stored tasks before it has a session.
        await _firstSession.Task.WaitAsync(s_findTimeout, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            return (await Broker.Control.FindImageAsync(
                need, deadline: DateTime.UtcNow + s_findTimeout, cancellationToken: cancellationToken)).Sources;
        }
        catch (Exception e) when (IsOfCall(e))
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new ImageException(ImageError.Unreachable, $"other nodes could not be asked: {ReasonOf(e)}", e);
        }
    }

    private async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(FetchImageRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var call = Broker.Bulk.FetchImage(request, cancellationToken: cancellationToken);
        await foreach (var chunk in call.ResponseStream.ReadAllAsync(cancellationToken))
        {
            yield return chunk.Data.Memory;
        }
    }
}
