using System.Threading.Channels;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Executor;
using SwarmNet.Agent.Session;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Volumes;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Features.Volumes.Patches;
using SwarmNet.Linux;
using static SwarmNet.Protocol.VolumeStamp.Types;

namespace SwarmNet.Features.Volumes;

/// <summary>
/// Carries out this node's orders and reports its volumes: at the start of each session, after each change, and once a minute.
/// One loop does both, so no report shows an order half done.
/// </summary>
internal sealed partial class VolumeReporter(VolumeStore store, IContainerEngine containers, TimeProvider time) : INodePart, ISessionFeature
{
    // The next report has the rest.
    private const int MaxAbsent = 200;

    private static readonly TimeSpan s_period = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);

    private readonly VolumeDisk _disk = new(store, containers);
    private readonly Channel<bool> _due = Channel.CreateBounded<bool>(1);
    private volatile TaskCompletionSource _urgent = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _reported = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // The work of a session that has ended may still be under way.
    private readonly Lock _working = new();
    private volatile IReadOnlyList<VolumeOrder> _orders = [];
    private bool _hasVerified;

    /// <summary>Whether something has happened that the report under way does not cover.</summary>
    public bool IsReportDue => _due.Reader.Count > 0;

    /// <summary>Waits until the managers have stored a report, or cannot take any. Throws <see cref="TimeoutException"/>.</summary>
    public Task JoinedAsync() => _reported.Task.WaitAsync(UnreportedVolumes.Timeout, time);

    public void Describe(NodeDescription description) => description.MovesVolumes = true;

    /// <summary>Takes the orders from the node's object in a session message.</summary>
    public void Use(Node? node)
    {
        if (node is null)
        {
            return;
        }

        // The managers drop an order when a report shows it done, which needs no further report.
        var hasNewOrder = node.VolumeOrders.Except(_orders).Any();
        _orders = node.VolumeOrders;
        if (hasNewOrder)
        {
            Hurry();
            Wake();
        }
    }

    public async Task RunAsync(AgentSessionOptions options, CancellationToken cancellationToken)
    {
        store.Happened += OnChange;
        store.Users.Held += Wake;
        store.Findings.Changed += Wake;
        store.Unreported.Awaited += Hurry;
        store.BeforeFirstMount = name => SubvolumeConversion.Run(store, name);
        await Task.Delay(Timeout.Infinite, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        store.Happened -= OnChange;
        store.Users.Held -= Wake;
        store.Findings.Changed -= Wake;
        store.Unreported.Awaited -= Hurry;
        store.BeforeFirstMount = null;
        StopWaiting();
    }

    public async Task RunSessionAsync(ChannelBase control, ChannelBase bulk, CancellationToken cancellationToken)
    {
        try
        {
            await using var timer = time.CreateTimer(_ => Wake(), null, Polling.Delay(s_period, time), s_period);
            var (catalog, seenIndex) = (new VolumeCatalog.VolumeCatalogClient(control), 0UL);
            do
            {
                try
                {
                    // This report covers what has happened so far.
                    _due.Reader.TryRead(out _);
                    _urgent = new(TaskCreationOptions.RunContinuationsAsynchronously);
                    var confirm = store.Unreported.BeginReport();
                    var report = await Task.Run(Work, cancellationToken).WaitAsync(cancellationToken);
                    report.SeenIndex = seenIndex;
                    var response = await catalog.ReportVolumesAsync(report, cancellationToken: cancellationToken);
                    seenIndex = response.Index;
                    confirm();
                    _reported.TrySetResult();
                    _ = response.IsOutdated && _due.Writer.TryWrite(true);
                }
                catch (Exception e) when (IsOfDisk(e) || e is RpcException { StatusCode: StatusCode.Unavailable })
                {
                    // The managers keep the earlier list until the next report. A full disk must not end the session.
                    if (IsOfDisk(e))
                    {
                        LogNotListed(store.Logger, e.Message);
                    }
                }

                // A task may wait for an order, and a command for its volume's report. Only other changes are gathered.
                await Task.WhenAny(Task.Delay(s_pause, time, cancellationToken), _urgent.Task);
            }
            while (await _due.Reader.ReadAsync(cancellationToken));
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            StopWaiting();
            throw;
        }
    }

    private static bool IsOfDisk(Exception e) => e is IOException or UnauthorizedAccessException or LinuxException or CopyException;

    [LoggerMessage(LogLevel.Error, "The volumes cannot be listed, so the managers keep this node's earlier list: {Error}")]
    private static partial void LogNotListed(ILogger logger, string error);

    private void Wake() => _due.Writer.TryWrite(true);

    private void Hurry() => _urgent.TrySetResult();

    private void OnChange(string action, string name)
    {
        // No service can name an anonymous volume.
        if (action == "create" && !(name.Length == 64 && name.All(char.IsAsciiHexDigitLower)))
        {
            store.Unreported.Add(name);
        }
        else if (action == "destroy")
        {
            store.Unreported.Remove(name);
        }

        // What an order removes is in the report that is being made.
        if (action != "destroy" || !_working.IsHeldByCurrentThread)
        {
            Wake();
        }
    }

    private void StopWaiting()
    {
        store.Unreported.StopWaiting();
        _reported.TrySetResult();
    }

    private ReportVolumesRequest Work()
    {
        lock (_working)
        {
            VerifyOnce();
            var report = new ReportVolumesRequest();
            var orders = _orders;
            foreach (var order in orders)
            {
                try
                {
                    VolumeOrders.Apply(_disk, order);
                }
                catch (Exception e) when (IsOfDisk(e) || e is ApiException)
                {
                    report.FailedOrders.Add(new VolumeOrder(order) { Stamp = null, Failure = Wording.Plain(e.Message) });
                }
            }

            List(report, orders);
            RemoveSnapshots();
            return report;
        }
    }

    private void RemoveSnapshots()
    {
        try
        {
            Standbys.VolumeSnapshots.RemoveUnused(store, time.GetUtcNow());
            new SpareTrees(store).RemoveUnused();
        }
        catch (Exception e) when (IsOfDisk(e))
        {
            // The report matters more. The next one tries again.
        }
    }

    /// <summary>An earlier release ignores stamps, and may have run tasks on an old copy since this daemon last ran.</summary>
    private void VerifyOnce()
    {
        if (!_hasVerified)
        {
            var old = store.List().Where(volume => store.Stamps.Of(volume.Name) is { State: State.Superseded or State.Released }).ToList();
            _hasVerified = true;
            old.ForEach(volume => VolumeOrders.Verify(_disk, volume.Name));
        }
    }

    private void List(ReportVolumesRequest report, IReadOnlyList<VolumeOrder> orders)
    {
        var volumes = store.List().ToLookup(volume => volume.Labels.ContainsKey("com.docker.volume.anonymous"));
        var anonymous = volumes[true].Select(volume => volume.Name).ToHashSet();
        report.Anonymous.AddRange((anonymous.Count == 0 ? [] : containers.List())
            .SelectMany(
                container => container.MountPoints
                    .Where(mount => anonymous.Contains(mount.Volume) && !mount.IsReadOnly && !IsScratch(container, mount)),
                (container, mount) => new AnonymousVolume
                {
                    ServiceId = container.FinishedAt is null ? container.Labels.GetValueOrDefault(TaskContainer.ServiceLabel, "") : "",
                    Path = Wording.Plain(mount.Destination),
                })
            .Where(one => one.ServiceId.Length is > 0 and <= 64).Distinct().Take(VolumeCatalogService.MaxAnonymous));

        var ordered = orders.SelectMany(order => (string?[])[order.Volume, order.Stamp?.Name]).ToHashSet();
        report.Absent.AddRange(orders.Select(order => order.Volume).Where(name => !_disk.Has(name)).Take(MaxAbsent));
        var bytes = report.CalculateSize();
        var listed = volumes[false].Concat(volumes[true].Where(VolumeStore.IsOfSlot));
        foreach (var (volume, stamp) in listed.Where(volume => VolumeUse.IsName(volume.Name))
            .Select(volume => (volume, stamp: store.Stamps.Of(volume.Name))).OrderBy(one => Rank(one.volume.Name, one.stamp)))
        {
            bytes += (4 * (volume.Name.Length + 8)) + (stamp?.CalculateSize() ?? 0);
            if (report.Local.Count + report.Remote.Count == VolumeCatalogService.MaxVolumes || bytes > VolumeCatalogService.MaxReportBytes)
            {
                report.IsPartial = true;
                return;
            }

            var isRemote = VolumeUse.IsRemote(volume.Options)
                || (volume.Options.GetValueOrDefault("device") is ['/', ..] device && HostPaths.HostPathProbe.IsOnSharedStorage(device));
            (isRemote ? report.Remote : report.Local).Add(volume.Name);
            report.Fixed.AddRange(VolumeUse.PreventCopying(volume.Options) && !isRemote ? [volume.Name] : []);
            if (stamp is not null)
            {
                report.Stamps[volume.Name] = stamp;
            }

            if (store.Findings.Of(volume.Name) is not VolumeContents.Unknown and var contents)
            {
                report.Contents[volume.Name] = contents;
            }
        }

        // If the list is cut short, the managers keep what they know of the rest. What they are waiting for must be in it.
        int Rank(string name, VolumeStamp? stamp) => stamp switch
        {
            _ when ordered.Contains(name) => 0,
            { State: State.Arriving or State.Sealed or State.Standby } => 1,
            _ when store.IsMounted(name) => 2,
            _ => stamp?.Name == name ? 3 : 4,
        };
    }

    private static bool IsScratch(ContainerRecord container, MountPoint point)
    {
        var volume = new SlotVolume { Path = point.Destination.TrimEnd('/'), IsOfImage = true };
        return MountRules.Classify(container.Config.Spec, volume) == MountRole.Scratch;
    }
}
