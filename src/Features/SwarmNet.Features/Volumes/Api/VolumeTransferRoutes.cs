using System.Net;
using System.Text.Json;
using SwarmNet.Ca;
using SwarmNet.Engine.Volumes;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Runtime;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Features.Volumes.Patches;
using SwarmNet.Features.Volumes.Room;
using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Grammar.Labels;
using SwarmNet.Linux;
using static SwarmNet.Protocol.VolumeStamp.Types;

namespace SwarmNet.Features.Volumes.Api;

/// <summary>Not Docker's: the contents of this node's volumes.</summary>
internal sealed class VolumeTransferRoutes(EngineApiOptions options)
{
    private const int MaxIdLength = 64;
    private const long MaxVolumeBytes = 1L << 52;

    private static readonly TimeSpan s_progressPeriod = TimeSpan.FromMilliseconds(500);

    private readonly VolumeTransfers? _transfers =
        options is { Volumes: { } store, Containers: { } containers } ? new VolumeTransfers(store, containers) : null;

    private readonly VolumeSnapshots? _snapshots = options.Volumes is { } volumes ? new VolumeSnapshots(volumes, options.Time) : null;

    private IEnumerable<ApiRoute> All =>
    [
        TransferCalls.Export.MapRaw((request, target) =>
            ExportAsync(target, () => request.StartStreamAsync(TransferCalls.Export.MediaType), request.Aborted)),
        TransferCalls.Offered.MapRaw(PassOnAsync),
        TransferCalls.Hold.MapEvents((request, name, body, events) =>
            new HoldRoute(request, events, Snapshots, options.Time).RunAsync(name, body)),
        TransferCalls.RenewHold.Map((_, held) => Snapshots.RenewHold(held.Name, CheckedSnapshot(held.Snapshot))),
        TransferCalls.Keep.Map((_, copy) => Transfers.KeepForRestore(copy.Name, copy.Id)),
        TransferCalls.Discard.Map((_, copy) => Transfers.Discard(copy.Name, copy.Id)),
        TransferCalls.Stage.Map(StageAsync),
        TransferCalls.SetAside.Map((_, name) => new RenamedVolume(Transfers.SetAside(name))),
        TransferCalls.Offer.MapEvents((request, offer, _, events) => OfferAsync(offer, events, request.Aborted)),
        TransferCalls.Fetch.MapEvents((request, source, _, events) => FetchAsync(source, events, request.Aborted)),
        TransferCalls.Install.Map((_, copy) =>
            new InstalledCopy(Transfers.Install(copy.Name, copy.Id, StampOf(copy.Name, copy.Stamp, State.Arriving)))),
        TransferCalls.Snapshot.Map(SnapshotAsync),
        TransferCalls.Send.MapRaw(SendAsync),
        TransferCalls.Receive.MapRaw(ReceiveAsync),
        TransferCalls.Measure.Map((_, name) => OwnThread.RunAsync(() => new VolumeSize(Transfers.BytesOf(name)))),
        TransferCalls.MakeRoom.Map((_, _, body) => MakeRoomAsync(body)),
    ];

    private VolumeSnapshots Snapshots => _snapshots ?? throw new ApiException(501, "this engine keeps no volumes");

    private VolumeTransfers Transfers => _transfers ?? throw new ApiException(501, "this engine keeps no volumes");

    private NodeCertificate Certificate => options.Node.Certificate ?? throw new ApiException(503, "this node is not part of a swarm");

    public static IEnumerable<ApiRoute> Of(RouteContext api) => In(api).All.Select(route => route with { NeedsOwnEngine = true });

    public static VolumeTransferRoutes In(RouteContext api) => api.Shared.Get(() => new VolumeTransferRoutes(api.Options));

    /// <param name="clone">Names the volume to clone, and the settings that the clone gets.</param>
    /// <param name="layoutOf">Turns the parameter <c>layout</c> into what rearranges the clone's folder.</param>
    /// <param name="token">Gives up.</param>
    public async Task<Identified> CloneAsync(CloneTarget clone, Func<string, Action<string>> layoutOf, CancellationToken token)
    {
        var like = Like(clone.Name, clone.Like) ?? throw new ApiException(400, "a clone needs the parameters from and like");
        return new(await Transfers.CloneAsync(clone.From, like, layoutOf(clone.Layout), token));
    }

    private static VolumeRecord? Like(string name, VolumeSettings? settings) =>
        settings is null ? null : new VolumeRecord(name, "", default, settings.Labels ?? [], "") { Options = settings.Options ?? [] };

    private static VolumeStamp? StampOf(string name, byte[]? encoded, State state)
    {
        try
        {
            return encoded is null ? null
                : VolumeStamp.Parser.ParseFrom(encoded) is var stamp && stamp.State == state && stamp.Name == name && Stamps.IsValid(stamp)
                    ? stamp
                    : throw new FormatException();
        }
        catch (Exception e) when (e is FormatException or IOException)
        {
            throw new ApiException(400, "the parameter stamp is not the stamp of an arriving copy of this volume");
        }
    }

    private static string CheckedSnapshot(string id) =>
        id.Length is > 0 and <= MaxIdLength ? id : throw new ApiException(400, $"a snapshot's ID has 1 to {MaxIdLength} characters");

    private static SnapshotPurpose PurposeOf(SnapshotPurpose? named) => named is null or SnapshotPurpose.Precopy or SnapshotPurpose.Move
        ? named ?? SnapshotPurpose.Standby
        : throw new ApiException(400, "the parameter purpose is Precopy or Move, or absent for a standby copy");

    private static IPEndPoint SourceOf(string? address, int? port) =>
        IPAddress.TryParse(address, out var parsed) && port is >= 0 and <= ushort.MaxValue
            ? new(parsed, port.Value)
            : throw new ApiException(400, "fetching a volume needs the source's IP address and port, and the parameter like");

    private async Task SendAsync(ApiRequest request, SendTarget order)
    {
        var (name, id, target, snapshots) = (order.Name, CheckedSnapshot(order.Snapshot), order.Node, Snapshots);
        var (own, isPatch, checksAll) = (target.Length > 0 ? Certificate : null, order.Patch, order.Verify);
        using var link = own is null ? null : new VolumeLink();
        var end = new TransferEnd(request, options.Time) { Port = link?.Port };
        await end.RunAsync(link is null ? null : token => link.AcceptAsync(target, own!, token), async (peer, token) =>
        {
            await snapshots.SendAsync(
                name, id, sender => isPatch ? sender.SendPatchAsync(peer, checksAll, token) : sender.SendWholeAsync(peer, token), token);
            return "";
        });
    }

    private Task ReceiveAsync(ApiRequest request, ReceiveTarget order)
    {
        var (purpose, stamp) = (PurposeOf(order.Purpose), StampOf(order.Name, order.Stamp, State.Standby));
        var (id, transfers) = (CheckedSnapshot(order.Snapshot), Transfers);
        if (Like(order.Name, order.Like) is not { } like || (purpose == SnapshotPurpose.Standby && stamp is null))
        {
            throw new ApiException(400, "receiving a standby copy needs the parameters stamp and like");
        }

        var method = order.Patch ? TransferMethod.Patch : order.Thorough ? TransferMethod.Thorough : TransferMethod.Rsync;
        var (node, identity) = (order.Node ?? "", order.Identity ?? "");
        var (source, own) = (node.Length > 0 ? SourceOf(order.Address, order.Port) : null, node.Length > 0 ? Certificate : null);
        return new TransferEnd(request, options.Time).RunAsync(
            source is null ? null : token => VolumeLink.ConnectAsync(source, node, own!, token),
            async (peer, token) =>
            {
                var receiver = new CopyReceiver(peer, method, id);
                if (purpose != SnapshotPurpose.Standby)
                {
                    return await transfers.StageAsync(like, identity, purpose == SnapshotPurpose.Move, receiver, token);
                }

                await transfers.KeepStandbyAsync(stamp!, like, receiver, token);
                return "";
            });
    }

    private Task<RoomAnswer> MakeRoomAsync(RoomRequest body)
    {
        var transfers = Transfers;
        if (body.Volumes.Count > VolumeCatalogService.MaxVolumes || body.Volumes.Exists(one => one.Bytes is < 0 or > MaxVolumeBytes))
        {
            throw new ApiException(400, $"room is made for at most {VolumeCatalogService.MaxVolumes} volumes of at most 4 PiB each");
        }

        return OwnThread.RunAsync(() => new RoomAnswer(new VolumeRoom(options.Volumes!, options.Containers!).Make(
            body.Volumes.Sum(one => transfers.Expect(one.Name, one.Identity, one.Bytes, body.Archive)),
            body.Dispensable.Select(one => (one.Name, one.ID)))));
    }

    private async Task<TakenSnapshot> SnapshotAsync(ApiRequest request, SnapshotTarget order)
    {
        var volumes = order.Volumes.Split(',').Select(text => text.Split(':')).ToList();
        if (!volumes.TrueForAll(parts => parts is [var name, _] && VolumeUse.IsName(name)) || volumes[0][0] != order.Name
            || AsLabel(KnownLabels.VolumeCopyEvery, order.Period) is not { } period
            || AsLabel(KnownLabels.VolumeCopyFreeze, order.Freeze) is not { } freeze)
        {
            throw new ApiException(400, "a snapshot needs the parameters volumes=NAME:ID,..., period and freeze");
        }

        var (id, purpose) = (CheckedSnapshot(order.Snapshot), PurposeOf(order.Purpose));
        var wanted = new SnapshotRequest(volumes.ConvertAll(parts => (parts[0], parts[1])), new(period, freeze, null), id, purpose);
        var snapshot = await Snapshots.TakeAsync(wanted, request.Aborted);
        return new()
        {
            Waited = (long)snapshot.Waited.TotalMilliseconds,
            Frozen = (long)snapshot.Frozen.TotalMilliseconds,
            ID = id,
            Method = (int)snapshot.Method,
            FrozenBytes = snapshot.FrozenBytes,
            Files = snapshot.Files,
            Volumes = snapshot.Volumes.ToDictionary(volume => volume.Name, Describe),
        };

        static TimeSpan? AsLabel(DurationLabel label, long? milliseconds) =>
            label.ReadOrDefault(new Dictionary<string, string> { [label.Name] = $"{milliseconds}ms" });

        static JsonElement Describe(VolumeRecord volume) => TypedBodies.Capture((json, name) =>
        {
            json.WritePropertyName(name);
            VolumeRoutes.Write(json, volume);
        })!.Value;
    }

    private Task ExportAsync(ExportTarget target, Func<Task<Stream>> open, CancellationToken token) => target.Snapshot is { } id
        ? Snapshots.ExportAsync(target.Name, CheckedSnapshot(id), open, token)
        : Transfers.ExportAsync(target.Name, target.Live, open, token);

    /// <summary>The caller verifies the archive's checksum.</summary>
    private async Task PassOnAsync(ApiRequest request, OfferSource offer)
    {
        await using var source =
            await VolumeLink.ConnectAsync(SourceOf(offer.Address, offer.Port), offer.Node, Certificate, request.Aborted);
        var target = await request.StartStreamAsync(TransferCalls.Offered.MediaType);
        var buffer = new byte[256 << 10];
        while (await source.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, request.Aborted) is > 0 and var count)
        {
            await target.WriteAsync(buffer.AsMemory(0, count), request.Aborted);
        }
    }

    private async Task<Identified> StageAsync(ApiRequest request, StageTarget target, Stream archive) => new(target.Beside
        ? await Transfers.StageBesideAsync(target.Name, Like(target.Name, target.Like), archive, null, request.Aborted)
        : await Transfers.StageAsync(target.Name, Like(target.Name, target.Like), archive, null, request.Aborted));

    private async Task OfferAsync(OfferTarget offer, EventWriter<TransferEvent> events, CancellationToken token)
    {
        var own = Certificate;
        using var link = new VolumeLink();
        await events.StartAsync();
        Stream? target = null;
        try
        {
            await ExportAsync(new(offer.Name, offer.Snapshot), AcceptAsync, token);
        }
        catch (ApiException failure)
        {
            await events.SendAsync(new(Error: failure.Message));
        }
        catch (IOException)
        {
            // The target has gone, which the caller learns from its request to the target.
        }
        finally
        {
            await (target?.DisposeAsync() ?? ValueTask.CompletedTask);
        }

        async Task<Stream> AcceptAsync()
        {
            await events.SendAsync(new(link.Port));
            return target = await link.AcceptAsync(offer.Node, own, token);
        }
    }

    /// <summary>Stages what another node offers. Once connected it streams its progress, and at last the copy's ID or an error.</summary>
    private async Task FetchAsync(OfferSource offer, EventWriter<TransferEvent> events, CancellationToken token)
    {
        if (Like(offer.Name, offer.Like) is not { } like)
        {
            throw new ApiException(400, "fetching a volume needs the source's IP address and port, and the parameter like");
        }

        var (transfers, bytes) = (Transfers, 0L);
        await using var source = await VolumeLink.ConnectAsync(SourceOf(offer.Address, offer.Port), offer.Node, Certificate, token);
        await events.StartAsync();
        var staging = transfers.StageAsync(offer.Name, like, source, total => bytes = total, token);
        try
        {
            while (await Task.WhenAny(staging, Task.Delay(s_progressPeriod, options.Time, token)) != staging)
            {
                await events.SendAsync(new(Bytes: bytes));
            }

            var id = await staging;
            await events.SendAsync(new(Bytes: bytes, ID: id));
        }
        catch (Exception failure) when (failure is ApiException or IOException or LinuxException)
        {
            await events.SendAsync(new(Error: failure.Message));
        }
        finally
        {
            await ((Task)staging).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
