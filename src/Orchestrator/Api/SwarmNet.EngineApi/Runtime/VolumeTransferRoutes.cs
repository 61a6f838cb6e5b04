using System.Globalization;
using System.Net;
using System.Text;
using SwarmNet.Ca;
using SwarmNet.Engine;
using SwarmNet.Engine.Volumes;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.Features.RemoteAccess;
using SwarmNet.Features.Volumes;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Grammar.Labels;
using SwarmNet.Linux;
using SwarmNet.Protocol;
using static SwarmNet.Protocol.VolumeStamp.Types;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>Not Docker's: the contents of this node's volumes.</summary>
internal sealed class VolumeTransferRoutes(EngineApiOptions options)
{
    private static readonly TimeSpan s_progressPeriod = TimeSpan.FromMilliseconds(500);

    private readonly VolumeTransfers? _transfers =
        options is { Volumes: { } store, Containers: { } containers } ? new VolumeTransfers(store, containers) : null;

    private readonly VolumeSnapshots? _snapshots = options.Volumes is { } volumes ? new VolumeSnapshots(volumes, options.Time) : null;

    public IEnumerable<ApiRoute> All =>
    [
        new("GET", "/swarmnet/volumes/{name}/archive", request =>
            Transfers.ExportAsync(request["name"], request.QueryBool("live"), () => request.StartStreamAsync("application/x-tar"),
                request.Aborted)),
        new("PUT", "/swarmnet/volumes/{name}/archive", StageAsync),
        new("POST", "/swarmnet/volumes/{name}/offer", OfferAsync),
        new("POST", "/swarmnet/volumes/{name}/fetch", FetchAsync),
        new("POST", "/swarmnet/volumes/{name}/install", request =>
            AnswerAsync(request, "Replaced", Transfers.Install(request["name"], request.Query("id"), StampOf(request, State.Arriving)))),
        new("POST", "/swarmnet/volumes/{name}/snapshot", SnapshotAsync),
        new("POST", "/swarmnet/volumes/{name}/send", request =>
            SpeakAsync(request, peer => Snapshots.SendAsync(request["name"], peer, request.Aborted))),
        new("POST", "/swarmnet/volumes/{name}/receive", request => (StampOf(request, State.Standby), Like(request)) is ({ } stamp, { } like)
            ? SpeakAsync(request, peer =>
                Transfers.KeepStandbyAsync(stamp, like, request.Query("digest"), request.QueryBool("thorough"), peer, request.Aborted))
            : throw new ApiException(400, "receiving a standby copy needs the parameters stamp and like")),
    ];

    private VolumeSnapshots Snapshots => _snapshots ?? throw new ApiException(501, "this engine keeps no volumes");

    private VolumeTransfers Transfers => _transfers ?? throw new ApiException(501, "this engine keeps no volumes");

    private NodeCertificate Certificate => options.Node.Certificate ?? throw new ApiException(503, "this node is not part of a swarm");

    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
        api.Options.OtherEngine is null ? new VolumeTransferRoutes(api.Options).All : [];

    private static Task AnswerAsync(ApiRequest request, string name, string value) => request.WriteJsonAsync(200, json =>
    {
        json.WriteStartObject();
        json.WriteString(name, value);
        json.WriteEndObject();
    });

    private static VolumeRecord? Like(ApiRequest request)
    {
        if (request.Query("like") is not { Length: > 0 } text)
        {
            return null;
        }

        var source = GoObject.Parse(Encoding.UTF8.GetBytes(text), "Volume");
        return new VolumeRecord(request["name"], "", default, source.Map("Labels"), "") { Options = source.Map("Options") };
    }

    private static VolumeStamp? StampOf(ApiRequest request, State state)
    {
        try
        {
            return request.Query("stamp") is not { Length: > 0 } text ? null
                : VolumeStamp.Parser.ParseFrom(Convert.FromHexString(text)) is var stamp && stamp.State == state
                    && stamp.Name == request["name"] && Stamps.IsValid(stamp) ? stamp
                : throw new FormatException();
        }
        catch (Exception e) when (e is FormatException or IOException)
        {
            throw new ApiException(400, "the parameter stamp is not the stamp of an arriving copy of this volume");
        }
    }

    /// <summary>Runs one end of rsync on the request's connection, in the frames of <see cref="StandbyCopier"/>.</summary>
    private static async Task SpeakAsync(ApiRequest request, Func<RsyncPeer, Task> run)
    {
        var connection = await HijackedConnection.TakeAsync(request);
        var (status, message) = (200, "");
        try
        {
            await run(new RsyncPeer(connection.Input.AsStream(leaveOpen: true), (bytes, token) => WriteAsync(0, bytes, token)));
        }
        catch (Exception e) when (e is ApiException or IOException or LinuxException or ContainerException)
        {
            (status, message) = ((e as ApiException)?.Status ?? 500, NodeAnswer.Sentence(e.Message));
        }

        await WriteAsync(status, Encoding.UTF8.GetBytes(message), request.Aborted);
        await connection.CloseAsync();

        async ValueTask WriteAsync(int kind, ReadOnlyMemory<byte> bytes, CancellationToken token) =>
            await connection.Output.WriteAsync(StandbyCopier.Frame(kind, bytes.Span), token);
    }

    private async Task SnapshotAsync(ApiRequest request)
    {
        var volumes = request.Query("volumes").Split(',').Select(text => text.Split(':')).ToList();
        if (!volumes.TrueForAll(parts => parts is [var name, _] && VolumeUse.IsName(name)) || volumes[0][0] != request["name"]
            || KnownLabels.VolumeCopyEvery.ReadOrDefault(AsLabel(KnownLabels.VolumeCopyEvery, "period")) is not { } period
            || KnownLabels.VolumeCopyFreeze.ReadOrDefault(AsLabel(KnownLabels.VolumeCopyFreeze, "freeze")) is not { } freeze)
        {
            throw new ApiException(400, "a snapshot needs the parameters volumes=NAME:ID,..., period and freeze");
        }

        var snapshot = await Snapshots.TakeAsync(
            volumes.ConvertAll(parts => (parts[0], parts[1])), new StandbyPolicy(period, freeze, null), request.Aborted);
        await request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            json.WriteNumber("Waited", (long)snapshot.Waited.TotalMilliseconds);
            json.WriteNumber("Frozen", (long)snapshot.Frozen.TotalMilliseconds);
            json.StringList("Digests", snapshot.Digests);
            json.WriteEndObject();
        });

        Dictionary<string, string> AsLabel(DurationLabel label, string parameter) =>
            new() { [label.Name] = request.Query(parameter) + "ms" };
    }

    private async Task StageAsync(ApiRequest request) => await AnswerAsync(
        request, "ID", await Transfers.StageAsync(request["name"], Like(request), request.UnlimitedBody(), null, request.Aborted));

    /// <summary>Tells the port at which the node <c>node</c> can fetch the volume, once, for as long as this request lasts.</summary>
    private async Task OfferAsync(ApiRequest request)
    {
        var (own, transfers) = (Certificate, Transfers);
        using var link = new VolumeLink();
        var messages = await request.StartStreamAsync("application/json");
        Stream? target = null;
        try
        {
            await transfers.ExportAsync(request["name"], isLive: false, AcceptAsync, request.Aborted);
        }
        catch (ApiException failure)
        {
            await request.WriteMessageAsync(messages, json => json.WriteString("Error", failure.Message));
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
            await request.WriteMessageAsync(messages, json => json.WriteNumber("Port", link.Port));
            return target = await link.AcceptAsync(request.Query("node"), own, request.Aborted);
        }
    }

    /// <summary>Stages what another node offers. Once connected it streams its progress, and at last the copy's ID or an error.</summary>
    private async Task FetchAsync(ApiRequest request)
    {
        if (!IPAddress.TryParse(request.Query("address"), out var address)
            || !ushort.TryParse(request.Query("port"), CultureInfo.InvariantCulture, out var port) || Like(request) is not { } like)
        {
            throw new ApiException(400, "fetching a volume needs the source's IP address and port, and the parameter like");
        }

        var (transfers, bytes) = (Transfers, 0L);
        await using var source = await VolumeLink.ConnectAsync(new(address, port), request.Query("node"), Certificate, request.Aborted);
        var messages = await request.StartStreamAsync("application/json");
        var staging = transfers.StageAsync(request["name"], like, source, total => bytes = total, request.Aborted);
        try
        {
            while (await Task.WhenAny(staging, Task.Delay(s_progressPeriod, options.Time, request.Aborted)) != staging)
            {
                await request.WriteMessageAsync(messages, json => json.WriteNumber("Bytes", bytes));
            }

            var id = await staging;
            await request.WriteMessageAsync(messages, json =>
            {
                json.WriteNumber("Bytes", bytes);
                json.WriteString("ID", id);
            });
        }
        catch (Exception failure) when (failure is ApiException or IOException or LinuxException)
        {
            await request.WriteMessageAsync(messages, json => json.WriteString("Error", failure.Message));
        }
        finally
        {
            await ((Task)staging).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
