using Google.Protobuf;
using Grpc.Core;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.Features.FileSets;

namespace SwarmNet.Features.ImageRelay;

/// <summary>Offers this node's images and project files for one session, and sends the parts that the manager asks for.</summary>
internal sealed class ImagePublisher(ImageExchange images, FileSetStore files, ImageBrokerLink broker, ImageCopier copier)
{
    /// <summary>Runs until the session ends.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var listening = broker.Control.ListenImageRequests(new ListenImageRequestsRequest(), cancellationToken: ending.Token);
        await listening.ResponseStream.MoveNext(ending.Token);
        var atOnce = new ParallelOptions { MaxDegreeOfParallelism = ImageSharing.MaxTransfers, CancellationToken = ending.Token };
        var requests = listening.ResponseStream.ReadAllAsync(ending.Token).Where(request => !copier.TryTake(request.Orders));
        Task[] parts = [Parallel.ForEachAsync(requests, atOnce, AnswerAsync), OfferAsync(ending.Token), copier.RunAsync(ending.Token)];
        var ended = await Task.WhenAny(parts);
        await ending.CancelAsync();
        await Task.WhenAll(parts).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ended;
    }

    private async Task OfferAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var changed = Task.WhenAny(images.Changed, files.Changed, copier.Changed);
            var keys = files.Ids().Concat(images.Ids().Take(ImageSharing.MaxOffers / 2)).Select(ImageSharing.KeyOfId)
                .Concat(images.Names().Select(ImageSharing.KeyOf));
            var offer = new OfferImagesRequest { Keys = { keys.Take(ImageSharing.MaxOffers) }, Failures = { copier.Failures } };
            await broker.Control.OfferImagesAsync(offer, cancellationToken: cancellationToken);
            await changed.WaitAsync(cancellationToken);
        }
    }

    private async ValueTask AnswerAsync(ImageRequest request, CancellationToken cancellationToken)
    {
        try
        {
            await SendAsync(request, cancellationToken);
        }
        catch (RpcException)
        {
            // The receiver has left, or the way to it is cut: it is the manager that tells it.
        }
    }

    private async Task SendAsync(ImageRequest request, CancellationToken cancellationToken)
    {
        try
        {
            await using var content =
                request.FileSetId.Length > 0 ? files.Open(request.FileSetId) : images.Open(request.Image, request.Part);
            var buffer = new byte[ImageSharing.ChunkBytes];
            for (var isLast = false; !isLast;)
            {
                var count = await content.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellationToken);
                isLast = count < buffer.Length;
                var chunk = new PublishImageRequest { RequestId = request.Id, Data = UnsafeByteOperations.UnsafeWrap(buffer.AsMemory(0, count)), IsLast = isLast };
                await broker.Bulk.PublishImageAsync(chunk, cancellationToken: cancellationToken);
            }
        }
        catch (Exception e) when (e is ImageException or IOException or UnauthorizedAccessException)
        {
            await broker.Bulk.PublishImageAsync(new PublishImageRequest { RequestId = request.Id, Error = e.Message, IsLast = true }, cancellationToken: cancellationToken);
        }
    }
}
