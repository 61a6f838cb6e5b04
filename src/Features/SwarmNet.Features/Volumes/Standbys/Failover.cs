using Google.Protobuf.WellKnownTypes;
using static SwarmNet.Protocol.VolumeStamp.Types;
using OrderAction = SwarmNet.Protocol.VolumeOrder.Types.Action;

namespace SwarmNet.Features.Volumes.Standbys;

/// <summary>
/// Puts standby copies in the place of a group's lost volumes. Each becomes a descendant of the copy that it replaces, so
/// <see cref="CopyRules"/> hands the slots over and releases that copy, also after a restore. Pure.
/// </summary>
/// <param name="Lost">The copies that are out of reach.</param>
/// <param name="Set">What replaces them.</param>
internal sealed record Failover(List<VolumeCopy> Lost, StandbySet Set)
{
    // For the kill itself, and for clocks that run at different rates.
    private static readonly TimeSpan s_margin = TimeSpan.FromSeconds(2);

    /// <summary>Enough for a server's firmware and a check of its disks.</summary>
    public static TimeSpan RebootTime { get; } = TimeSpan.FromMinutes(10);

    /// <summary>How long the lost node must have been down until its containers have been killed; null if they have no lease.</summary>
    public TimeSpan? Fence => Lost.TrueForAll(copy => copy.Volume.IsFenced)
        ? TimeSpan.FromSeconds(Lost.Max(copy => copy.Volume.LeaseSeconds)) + s_margin
        : null;

    /// <summary>Whether the lost host was shut down in good order, and has writes that the standby copies lack.</summary>
    public bool AwaitsReboot(StoreView view) =>
        !IsLossless(view) && Lost.Exists(copy => OutageOf(view, copy)?.Evidence == NodeOutage.Types.Evidence.ShutDown);

    /// <summary>How long the lost node must have been down for an automatic failover; null without a <see cref="Fence"/>.</summary>
    public TimeSpan? Delay(StoreView view) => Fence < RebootTime && AwaitsReboot(view) ? RebootTime : Fence;

    /// <summary>The time from the standby copies' instant until the lost node fell silent, or until now if it has not.</summary>
    public TimeSpan LostSpan(StoreView view, DateTimeOffset now)
    {
        if (IsLossless(view))
        {
            return TimeSpan.Zero;
        }

        var outages = Lost.Select(copy => OutageOf(view, copy));
        var end = outages.Max(outage => (outage?.SilentSince ?? outage?.DownAt)?.ToDateTimeOffset() ?? now);

        // A copy from the future shows that a clock was set back by at least so much.
        return (end - Set.CopiedAt).Duration();
    }

    /// <summary><c>volume failover</c>, with its <see cref="Loss"/>.</summary>
    public static Task<(Failover Begun, string Loss)> RequestAsync(ControlApi control, string name, CancellationToken cancellationToken) =>
        StoreCommand.RunAsync(
            control,
            transaction =>
            {
                var (view, begun) = (transaction.View, Request(transaction, name));
                return (begun, begun.Loss(view, transaction.Now.ToDateTimeOffset()));
            },
            cancellationToken);

    /// <summary>Checks and begins a failover. Without a lease there is no fence to wait for.</summary>
    public static Failover Request(StoreTransaction transaction, string name)
    {
        var view = transaction.View;
        var home = VolumeCopy.Homes(view, null, new VolumeUse(name, "", IsWritable: true, IsPerSlot: true)) is [var one] ? one
            : throw Refuse.NotFound(
                $"the swarm has no single current copy of volume {Wording.Plain(name)}: see `swarm volume ls --cluster`");
        var decision = FailoverDecision.Of(view, home, transaction.Now.ToDateTimeOffset());
        var failover = decision.Failover ?? throw Refuse.Precondition($"volume {name} does not fail over: {decision.Text}");
        if (failover.DownAt(view) + failover.Fence - transaction.Now.ToDateTimeOffset() is { Ticks: > 0 } left)
        {
            throw Refuse.Precondition(
                $"volume {name} does not fail over yet: its tasks on {home.NodeName} may run for another {Wording.Span(left)}");
        }

        failover.Apply(transaction);
        return failover;
    }

    /// <summary>When the lost node went down; null if it has been removed, or is back.</summary>
    public static DateTimeOffset? DownAt(StoreView view, VolumeCopy lost) => OutageOf(view, lost)?.DownAt.ToDateTimeOffset();

    /// <inheritdoc cref="DownAt(StoreView, VolumeCopy)"/>
    public DateTimeOffset? DownAt(StoreView view) => Lost.Max(copy => DownAt(view, copy));

    /// <summary>What the standby copies lack, as the object of "loses".</summary>
    public string Loss(StoreView view, DateTimeOffset now) => IsLossless(view)
        ? "nothing that a task has written"
        : $"what was written after {Set.CopiedAt:u}, which is {Wording.Span((DownAt(view) ?? now) - Set.CopiedAt)} "
            + (DownAt(view) is null ? "ago" : $"before {Lost[0].NodeName} went down");

    public void Apply(StoreTransaction transaction) => transaction.WithOneUpdatePerNode(() => Replace(transaction));

    private void Replace(StoreTransaction transaction)
    {
        if (!IsLossless(transaction.View))
        {
            var until = DownAt(transaction.View)?.ToTimestamp() ?? transaction.Now;
            var loss = new VolumeLoss { SuccessorId = Set.Stamp.Id, Since = Set.Stamp.CopiedAt, Until = until };
            VolumeLosses.Record(transaction, Lost, loss);
        }

        foreach (var copy in Lost)
        {
            MarkFencedTasks(transaction, copy);
            VolumeMoves.Abandon(transaction, copy);
            VolumeHandover.WithdrawActivations(transaction, copy);
            copy.Order(transaction, null);
            copy.Change(transaction, volume =>
            {
                volume.ReplacedId = copy.Stamp!.Id;
                volume.Failback = null;
            });
            var standby = Set.For(copy)!;
            standby.Order(transaction, standby.NewOrder(OrderAction.Stamp, copy.Stamp!.Next(Set.Stamp.Id, State.Current)));
        }
    }

    private static NodeOutage? OutageOf(StoreView view, VolumeCopy lost) =>
        view.Nodes.Get(lost.NodeId) is { Status.State: NodeState.Down, Outages: [.., { UpAt: null } outage] } ? outage : null;

    /// <summary>A failover begins only after the fence, so the addresses of the tasks that it has killed can pass on.</summary>
    private void MarkFencedTasks(StoreTransaction transaction, VolumeCopy copy)
    {
        var view = transaction.View;
        if (Fence is null || !copy.Volume.KillsTasks || DownAt(view, copy) is null)
        {
            return;
        }

        foreach (var task in VolumeMoves.Users(view, copy.NodeId, [copy.Name]).Where(task => task.Identity?.HasBeenFenced != true))
        {
            transaction.Update(new SwarmTask(task) { Identity = new(task.Identity ?? new()) { HasBeenFenced = true } });
        }
    }

    private bool IsLossless(StoreView view) => Lost.TrueForAll(copy => Set.HasAllOf(view, copy));
}
