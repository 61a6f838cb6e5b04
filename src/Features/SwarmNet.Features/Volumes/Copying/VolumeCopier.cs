using System.Net;
using System.Text.Json.Nodes;
using Google.Protobuf;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Features.ImageRelay;
using SwarmNet.Features.Volumes.Room;
using SwarmNet.Features.Volumes.Standbys;

namespace SwarmNet.Features.Volumes.Copying;

/// <summary>
/// Stages copies of one node's volumes on another: as the last patch after a precopy, or else as archives. The target fetches them from
/// the source if it can connect to it. Otherwise this manager relays them between the two nodes' tunnels, which needs no open port.
/// </summary>
internal sealed class VolumeCopier(
    INodeClient nodes, SnapshotTransfer transfer, Prefetcher prefetcher, RoomClient room, Node source, VolumeMove move, TimeProvider time)
    : IVolumeCarrier
{
    private const int MinRounds = 2;
    private const int MaxRounds = 5;
    private const int TriesIfRefused = 3;
    private const int TriesIfSilent = 15;

    // Nothing is frozen for a move. The period says how long the source keeps its snapshot.
    private static readonly StandbyPolicy s_policy = new(TimeSpan.FromMinutes(5), TimeSpan.FromSeconds(2), null);
    private static readonly TimeSpan s_shortRound = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_sourceErrorWait = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(2);

    // The cause of a failure may be a direct path that loses large packets, so the next attempt is relayed.
    private bool _triesDirect = move.Failures % 2 == 0;

    public long Bytes { get; private set; }

    public bool HasSnapshot { get; private set; }

    public Task FetchAsync(ServiceSpec spec, CancellationToken cancellationToken) =>
        RetryAsync(() => prefetcher.FetchAsync(move.TargetId, spec, cancellationToken), cancellationToken);

    public async Task<long?> MakeRoomAsync(bool isArchive, CancellationToken cancellationToken)
    {
        long? missing = null;
        await RetryAsync(
            async () => missing = await room.MakeRoomAsync(source, move.Names, move.TargetId, isArchive, cancellationToken),
            cancellationToken);
        return missing;
    }

    public Task InstallAsync(string name, string id, VolumeStamp stamp, CancellationToken cancellationToken) =>
        TransferCalls.Install.AskAsync(nodes.AskAsync, move.TargetId, new(name, id, stamp.ToByteArray()), cancellationToken);

    /// <summary>A volume's labels and options. Without a snapshot, the node is asked.</summary>
    public static async Task<VolumeSettings> LikeAsync(
        INodeClient nodes, string nodeId, string name, TakenSnapshot? snapshot, CancellationToken cancellationToken)
    {
        var volume = snapshot?.Volumes.TryGetValue(name, out var described) == true
            ? JsonNode.Parse(described.GetRawText())
            : await nodes.AskAsync(nodeId, "GET", $"/volumes/{name}", null, cancellationToken);
        return NodeCalls.Read<VolumeSettings>(FeatureJson.Wire, volume);
    }

    /// <summary>
    /// The first round verifies all that the target has already, and the second has the source compare its snapshot with the volumes.
    /// Each further one leaves less for the time when the tasks are stopped, as long as the rounds get shorter.
    /// </summary>
    public async Task PrecopyAsync(CancellationToken cancellationToken)
    {
        var before = TimeSpan.MaxValue;
        for (var round = 1; round <= MaxRounds; round++)
        {
            var start = time.GetTimestamp();
            await SendSnapshotAsync([.. move.Names], SnapshotPurpose.Precopy, checksAll: round == 1, cancellationToken);
            var took = time.GetElapsedTime(start);
            if (round >= MinRounds && (took < s_shortRound || took > before * 0.75))
            {
                return;
            }

            before = took;
        }
    }

    public async Task<string> StageAsync(string name, CancellationToken cancellationToken)
    {
        if (move.Precopy == VolumeMove.Types.Precopy.Done)
        {
            return await SendSnapshotAsync([name], SnapshotPurpose.Move, checksAll: false, cancellationToken);
        }

        var like = await LikeAsync(nodes, source.Id, name, snapshot: null, cancellationToken);
        var id = _triesDirect ? await TryDirectAsync(name, like, cancellationToken) : null;
        _triesDirect = id is not null;
        return id ?? await RelayAsync(name, like, cancellationToken);
    }

    /// <summary>A source that cannot read its volume leaves the target with a short archive, and only the source knows why.</summary>
    private static async Task ThrowSourceErrorAsync(Events<TransferEvent> offer, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(s_sourceErrorWait);
        try
        {
            await offer.NextAsync(deadline.Token);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The target's error stands.
        }
    }

    /// <summary>After an election or a daemon's restart, nodes need a moment to open their tunnels and offer their images.</summary>
    private async Task RetryAsync(Func<Task> call, CancellationToken cancellationToken)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                await call();
                return;
            }
            catch (ApiException e) when (e.Status != 504 && tries < (e is NoAnswerException ? TriesIfSilent : TriesIfRefused))
            {
                await Task.Delay(s_retryPause, time, cancellationToken);
            }
        }
    }

    /// <summary>Returns the ID of the last volume's copy on the target.</summary>
    private async Task<string> SendSnapshotAsync(
        List<string> names, SnapshotPurpose purpose, bool checksAll, CancellationToken cancellationToken)
    {
        var (id, staged) = (Stamps.NewId(), "");
        var volumes = names.ConvertAll(name => (name, move.CopyId));
        HasSnapshot = false;
        var snapshot = await transfer.SnapshotAsync(source.Id, volumes, s_policy, id, purpose, cancellationToken);
        HasSnapshot = true;
        foreach (var name in names)
        {
            var identity = VolumeCopy.On(source, name)?.Stamp?.Identity ?? "";
            var like = await LikeAsync(nodes, source.Id, name, snapshot, cancellationToken);
            var receive = new ReceiveTarget(name, id, Purpose: purpose, Identity: identity, Like: like);
            staged = await transfer.RunAsync(
                new(source, move.TargetId, receive, count => Bytes += count) { ChecksAll = checksAll }, cancellationToken);
        }

        return staged;
    }

    /// <summary>Null if the transfer did not begin: a firewall is in the way, or a node refuses.</summary>
    private async Task<string?> TryDirectAsync(string name, VolumeSettings like, CancellationToken cancellationToken)
    {
        var (id, hasBegun, before) = ("", false, Bytes);
        try
        {
            await TransferCalls.Offer.FollowAsync(nodes, source.Id, new(name, null, move.TargetId), FetchAsync, cancellationToken);
            return id;
        }
        catch (ApiException) when (!hasBegun)
        {
            return null;
        }

        async Task FetchAsync(Events<TransferEvent> offer)
        {
            var offered = new OfferSource(name, source.Id, source.Status.Addr, (await offer.NextAsync(cancellationToken)).Port, like);
            try
            {
                await TransferCalls.Fetch.FollowAsync(nodes, move.TargetId, offered, FollowAsync, cancellationToken);
            }
            catch (ApiException) when (hasBegun)
            {
                await ThrowSourceErrorAsync(offer, cancellationToken);
                throw;
            }
        }

        async Task FollowAsync(Events<TransferEvent> fetching)
        {
            hasBegun = true;
            var end = await fetching.FollowAsync(Count, cancellationToken);
            Count(end);
            id = end.ID ?? throw new IOException("it has named no copy");
        }

        void Count(TransferEvent progress) => Bytes = Math.Max(Bytes, before + (progress.Bytes ?? 0));
    }

    private async Task<string> RelayAsync(string name, VolumeSettings like, CancellationToken cancellationToken)
    {
        var id = "";
        using var export = TransferCalls.Export.RequestOf(new(name));
        using var stage = TransferCalls.Stage.RequestOf(new(name, Like: like));
        stage.Headers.ExpectContinue = true;
        await nodes.SendAsync(source.Id, export, async (archive, _) =>
        {
            stage.Content = new RelayedContent(await archive.Content.ReadAsStreamAsync(cancellationToken), this, cancellationToken);
            id = (await TransferCalls.Stage.SendAsync(nodes, move.TargetId, stage, cancellationToken)).ID;
        }, cancellationToken);
        return id;
    }

    private sealed class RelayedContent(Stream archive, VolumeCopier copier, CancellationToken cancellationToken) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            var buffer = new byte[256 << 10];
            while (await archive.ReadAsync(buffer, cancellationToken) is > 0 and var count)
            {
                await stream.WriteAsync(buffer.AsMemory(0, count), cancellationToken);
                copier.Bytes += count;
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
