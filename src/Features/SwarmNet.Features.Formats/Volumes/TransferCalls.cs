using System.Text.Json;
using System.Text.Json.Serialization;
using SwarmNet.EngineApi;
using SwarmNet.Features.StackBackups;
using SwarmNet.Features.Volumes.Copying;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.Features.Volumes;

/// <summary>The contents of one node's volumes.</summary>
internal static class TransferCalls
{
    private const string Volume = "/swarmnet/volumes/{name}";
    private const string Tar = "application/x-tar";

    /// <summary>Gives a volume as a tar archive.</summary>
    public static readonly Call<ExportTarget, None, Stream> Export =
        new($"GET {Volume}/archive", Admin, RouteScope.Node, FeatureJson.Wire) { Reach = ReachLevel.All, MediaType = Tar };

    /// <summary>Stages a copy of a volume from a tar archive.</summary>
    public static readonly Call<StageTarget, Stream, Identified> Stage =
        new($"PUT {Volume}/archive", Admin, RouteScope.Node, FeatureJson.Wire) { Reach = ReachLevel.All, MediaType = Tar };

    /// <summary>Discards a staged copy.</summary>
    public static readonly Call<VolumeWithId, None, None> Discard =
        new($"DELETE {Volume}/archive", Admin, RouteScope.Node, FeatureJson.Wire) { Reach = ReachLevel.All };

    /// <summary>Keeps a staged copy for a restore that the leader finishes.</summary>
    public static readonly Call<VolumeWithId, None, None> Keep =
        new($"POST {Volume}/keep", Admin, RouteScope.Node, FeatureJson.Wire) { Reach = ReachLevel.All };

    /// <summary>Stages a copy of another volume of this node.</summary>
    public static readonly Call<CloneTarget, None, Identified> Clone =
        new($"POST {Volume}/clone", Admin, RouteScope.Node, FeatureJson.Wire) { Reach = ReachLevel.All };

    /// <summary>Takes a snapshot of volumes, and keeps it until the connection ends.</summary>
    public static readonly Call<string, HoldRequest, Events<HoldEvent>> Hold =
        new($"POST {Volume}/hold", Admin, RouteScope.Node, FeatureJson.Wire) { Reach = ReachLevel.All };

    /// <summary>Keeps a watched snapshot for another ten minutes.</summary>
    public static readonly Call<HeldSnapshot, None, None> RenewHold =
        new($"POST {Volume}/renew-hold", Admin, RouteScope.Node, FeatureJson.Wire) { Reach = ReachLevel.All };

    /// <summary>Tells a port at which one other node can fetch the volume once, for as long as this request lasts.</summary>
    public static readonly Call<OfferTarget, None, Events<TransferEvent>> Offer =
        new($"POST {Volume}/offer", Admin, RouteScope.Node, FeatureJson.Wire) { Reach = ReachLevel.All };

    /// <summary>Gives the archive that another node offers to this one. That is faster than a tunnel.</summary>
    public static readonly Call<OfferSource, None, Stream> Offered =
        new($"GET {Volume}/offered", Admin, RouteScope.Node, FeatureJson.Wire) { MediaType = Tar };

    /// <summary>Stages what another node offers.</summary>
    public static readonly Call<OfferSource, None, Events<TransferEvent>> Fetch =
        OfLeader<OfferSource, None, Events<TransferEvent>>("fetch");

    /// <summary>Gives a staged copy the volume's name.</summary>
    public static readonly Call<InstallTarget, None, InstalledCopy> Install = OfLeader<InstallTarget, None, InstalledCopy>("install");

    /// <summary>Renames a volume, so that no task finds it.</summary>
    public static readonly Call<string, None, RenamedVolume> SetAside = OfLeader<string, None, RenamedVolume>("set-aside");

    /// <summary>Takes a snapshot for a standby copy or a move.</summary>
    public static readonly Call<SnapshotTarget, None, TakenSnapshot> Snapshot = OfLeader<SnapshotTarget, None, TakenSnapshot>("snapshot");

    /// <summary>Sends a snapshot. The connection is upgraded to the frames of a transfer.</summary>
    public static readonly Call<SendTarget, None, Stream> Send = OfLeader<SendTarget, None, Stream>("send");

    /// <summary>Receives a snapshot in the same way.</summary>
    public static readonly Call<ReceiveTarget, None, Stream> Receive = OfLeader<ReceiveTarget, None, Stream>("receive");

    /// <summary>Measures a volume.</summary>
    public static readonly Call<string, None, VolumeSize> Measure = OfLeader<string, None, VolumeSize>("size", "GET");

    /// <summary>Deletes dispensable copies until volumes fit.</summary>
    public static readonly Call<string, RoomRequest, RoomAnswer> MakeRoom = OfLeader<string, RoomRequest, RoomAnswer>("make-room");

    private static Call<TTarget, TBody, TAnswer> OfLeader<TTarget, TBody, TAnswer>(string verb, string method = "POST")
        where TTarget : class
        where TBody : class
        where TAnswer : class =>
        new($"{method} {Volume}/{verb}", Admin, RouteScope.Node, FeatureJson.Wire) { Reach = ReachLevel.All, IsBetweenNodes = true };
}

/// <summary>The labels and the driver's options that a copy gets.</summary>
internal sealed record VolumeSettings
{
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public Dictionary<string, string>? Labels { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public Dictionary<string, string>? Options { get; set; }
}

/// <param name="Name">The volume.</param>
/// <param name="Snapshot">Reads from this held snapshot.</param>
/// <param name="Live">Reads the volume even while it is in use.</param>
internal sealed record ExportTarget(string Name, string? Snapshot = null, bool Live = false);

/// <param name="Name">The volume.</param>
/// <param name="Beside">Stages the copy even while the volume is in use.</param>
/// <param name="Like">The copy's settings, as JSON.</param>
internal sealed record StageTarget(string Name, bool Beside = false, VolumeSettings? Like = null);

/// <param name="Name">The volume that the copy is staged for.</param>
/// <param name="From">The volume to copy.</param>
/// <param name="Layout"><c>path</c> puts the files below <c>content</c>, and <c>plain</c> takes them from there.</param>
/// <param name="Like">The copy's settings, as JSON.</param>
internal sealed record CloneTarget(string Name, string From, string Layout = "", VolumeSettings? Like = null);

/// <param name="ID">The snapshot, once it has been taken.</param>
/// <param name="Frozen">How long its containers were frozen, in milliseconds.</param>
/// <param name="Files">How many files have been copied so far.</param>
/// <param name="Error">Why it has failed.</param>
/// <param name="Status">That failure's HTTP status.</param>
internal sealed record HoldEvent(string ID = "", long Frozen = 0, long Files = 0, string? Error = null, int? Status = null) : IStreamEvent
{
    bool IStreamEvent.IsEnd => ID.Length > 0;

    ApiException? IStreamEvent.Failure => Error is null ? null : new(Status ?? (int)CopyFault.Other, Error);
}

internal sealed record HeldSnapshot(string Name, string Snapshot);

/// <param name="Name">The volume.</param>
/// <param name="Snapshot">Reads from this held snapshot.</param>
/// <param name="Node">The ID of the node that may connect.</param>
internal sealed record OfferTarget(string Name, string? Snapshot, string Node);

/// <param name="Name">The volume.</param>
/// <param name="Node">The ID of the node that offers it.</param>
/// <param name="Address">That node's IP address.</param>
/// <param name="Port">The port of its offer.</param>
/// <param name="Like">The settings of a copy that is staged from it, as JSON.</param>
internal sealed record OfferSource(string Name, string Node, string Address, int? Port = null, VolumeSettings? Like = null);

/// <param name="Port">Where the offer waits.</param>
/// <param name="Bytes">How many have been fetched.</param>
/// <param name="ID">The copy, once it has been staged.</param>
/// <param name="Error">Why it has failed.</param>
internal sealed record TransferEvent(int? Port = null, long? Bytes = null, string? ID = null, string? Error = null) : IStreamEvent
{
    bool IStreamEvent.IsEnd => Port is not null || ID is { Length: > 0 };

    ApiException? IStreamEvent.Failure => Error is { Length: > 0 } ? new((int)CopyFault.Other, Error) : null;
}

/// <param name="Name">The volume.</param>
/// <param name="Id">The staged copy.</param>
/// <param name="Stamp">The encoded <see cref="VolumeStamp"/> of an arriving copy.</param>
internal sealed record InstallTarget(string Name, string Id, byte[]? Stamp = null);

internal sealed record RenamedVolume(string Name = "");

/// <param name="Name">The first of the volumes.</param>
/// <param name="Volumes"><c>NAME:ID,...</c>, where each ID is the one that the volume's stamp must have.</param>
/// <param name="Period">The milliseconds until the next snapshot.</param>
/// <param name="Freeze">How long containers may be frozen, in milliseconds.</param>
/// <param name="Snapshot">The ID that it gets.</param>
/// <param name="Purpose">It is absent for a standby copy.</param>
internal sealed record SnapshotTarget(
    string Name, string Volumes, long? Period = null, long? Freeze = null, string Snapshot = "", SnapshotPurpose? Purpose = null);

/// <summary>The times are in milliseconds.</summary>
internal sealed record TakenSnapshot
{
    public long Waited { get; set; }

    public long Frozen { get; set; }

    public string ID { get; set; } = "";

    /// <summary>The number of a <see cref="SnapshotMethod"/>.</summary>
    public int Method { get; set; }

    public long FrozenBytes { get; set; }

    public long Files { get; set; }

    /// <summary>Docker's description of each volume.</summary>
    public Dictionary<string, JsonElement> Volumes { get; set; } = [];
}

/// <param name="Name">The volume.</param>
/// <param name="Snapshot">The snapshot's ID.</param>
/// <param name="Patch">Sends only the changes since a snapshot that both nodes know.</param>
/// <param name="Verify">The patch verifies the whole copy.</param>
/// <param name="Node">Waits for this node's connection. Without it, the caller relays.</param>
internal sealed record SendTarget(string Name, string Snapshot, bool Patch = false, bool Verify = false, string Node = "");

/// <param name="Name">The volume.</param>
/// <param name="Snapshot">The snapshot's ID.</param>
/// <param name="Patch">Receives only the changes since a snapshot that both nodes know.</param>
/// <param name="Thorough">Trusts no file's time.</param>
/// <param name="Purpose">It is absent for a standby copy.</param>
/// <param name="Identity">The identity of a volume that moves.</param>
/// <param name="Stamp">The encoded <see cref="VolumeStamp"/> of a standby copy.</param>
/// <param name="Like">The copy's settings.</param>
/// <param name="Node">Connects to this node. Without it, the caller relays.</param>
/// <param name="Address">That node's IP address.</param>
/// <param name="Port">The port at which it waits.</param>
internal sealed record ReceiveTarget(
    string Name, string Snapshot, bool Patch = false, bool Thorough = false, SnapshotPurpose? Purpose = null, string? Identity = null,
    byte[]? Stamp = null, VolumeSettings? Like = null, string? Node = null, string? Address = null, int? Port = null);

internal sealed record VolumeSize(long Bytes = 0);

internal sealed record RoomRequest
{
    public List<ExpectedVolume> Volumes { get; set; } = [];

    public List<DispensableCopy> Dispensable { get; set; } = [];

    /// <summary>The volumes come as archives, so a copy that the node has already saves no room.</summary>
    public bool Archive { get; set; }
}

internal sealed record ExpectedVolume(string Name = "", string Identity = "", long Bytes = 0);

internal sealed record DispensableCopy(string Name = "", string ID = "");

/// <param name="Missing">The bytes that the node still lacks.</param>
internal sealed record RoomAnswer(long Missing = 0);
