using System.Text.RegularExpressions;
using Google.Protobuf;
using SwarmNet.Manager.Allocator;

namespace SwarmNet.Features.Planning;

/// <summary>
/// A scratch copy of a swarm to try changes on: the real control API, allocator and scheduler over a store that has no log and that no node sees.
/// The same view and the same calls give the same result. For one caller at a time.
/// </summary>
public sealed partial class SwarmDraft : IAsyncDisposable
{
    private readonly ClusterStore _store;
    private readonly StoreWatcher _changes;
    private readonly ClusterAllocator _allocator = new();
    private readonly Manager.Scheduler.TaskScheduler _scheduler = new();
    private DateTimeOffset _schedulerTime;
    private long _ids;

    /// <summary>Starts from what <paramref name="original"/> holds now, which is never written.</summary>
    public SwarmDraft(ClusterStore original, Admission? admission = null)
    {
        _store = new ClusterStore(original.Time, original.View);
        _changes = _store.Watch(capacity: int.MaxValue - 1);
        Control = new ControlApi(_store) { NewId = NewId, Admission = admission };
        _schedulerTime = Now = original.Time.GetUtcNow();
        _allocator.Reset(View, Now);
        _scheduler.Reset(View, Now);
        _store.Start(new NoLog(_store));
    }

    /// <summary>Changes the copy, or refuses as the swarm would.</summary>
    public ControlApi Control { get; }

    /// <summary>The copy now.</summary>
    public StoreView View => _store.View;

    internal DateTimeOffset Now { get; }

    /// <summary>An id that no real object has.</summary>
    public string NewId() => $"~{++_ids:d24}";

    /// <summary>A sentence with names in place of the ids that were made up here.</summary>
    public string WithoutDraftIds(string text) => DraftId().Replace(
        text, match => (View.Networks.Get(match.Value)?.Spec.Annotations ?? View.Services.Get(match.Value)?.Spec.Annotations)?.Name ?? string.Empty);

    /// <summary>Stores a network, secret or config unchecked, in place of one that was refused, so that its users can be tried. Nothing happens where the name is taken.</summary>
    public Task AssumeAsync(IMessage standIn, CancellationToken cancellationToken) =>
        View.FindNamesake(standIn) is null && standIn.CalculateSize() < StoreTransaction.MaxBytes / 2
            ? _store.UpdateAsync(transaction => transaction.Create(standIn), cancellationToken)
            : Task.CompletedTask;

    /// <summary>Makes a change that the caller is going to ask for in another way, whatever its role.</summary>
    internal Task AssumeAsync(Func<StoreTransaction, bool> change, CancellationToken cancellationToken) =>
        _store.UpdateAsync(change, cancellationToken);

    /// <summary>Lets allocator and scheduler do all that they can.</summary>
    public async Task SettleAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            while (_changes.Events.TryRead(out var change))
            {
                if (_allocator.Wants(change))
                {
                    _allocator.Observe(change, Now);
                }

                if (_scheduler.Wants(change))
                {
                    _scheduler.Observe(change, _schedulerTime);
                }
            }

            // The scheduler's pauses are skipped; the allocator's time stands still, for it would try again for ever.
            if (_allocator.Due <= Now)
            {
                await WriteAsync(_allocator.Plan(View, Now), cancellationToken);
            }
            else if (_scheduler.Due is { } due)
            {
                _schedulerTime = due > _schedulerTime ? due : _schedulerTime;
                await WriteAsync(_scheduler.Plan(View, _schedulerTime), cancellationToken);
            }
            else
            {
                return;
            }
        }
    }

    /// <summary>Makes the tasks follow the services that were created, updated or removed here; what that came to, by id. Called once, after all changes.</summary>
    public async Task<Dictionary<string, TaskForecast>> ForecastAsync(IEnumerable<string> serviceIds, CancellationToken cancellationToken)
    {
        await StopAsync(View.Tasks.All.Where(task => task.DesiredState > TaskState.Complete), cancellationToken);

        // A plan assumes that jobs succeed. A rollout must find the update not yet started, or it would miss the first replacements.
        await _store.UpdateBatchAsync(
            [.. serviceIds.Select(View.Services.Get).OfType<Service>().Where(service => service.Hold is not null)],
            static (transaction, service) => transaction.Update(new Service(service) { Hold = null, UpdateStatus = null }),
            cancellationToken);
        List<Rollout> rollouts = [.. serviceIds.Select(id => new Rollout(this, id))];
        var budget = Rollout.Budget;
        foreach (var rollout in rollouts)
        {
            budget -= await rollout.ScaleAsync(budget, cancellationToken);
        }

        // What one update frees may be what another waits for.
        for (var hasMoved = true; hasMoved;)
        {
            hasMoved = false;
            foreach (var rollout in rollouts)
            {
                hasMoved |= await rollout.StepAsync(cancellationToken);
            }
        }

        return rollouts.ToDictionary(rollout => rollout.ServiceId, rollout => rollout.Result());
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _changes.Dispose();
        return _store.DisposeAsync();
    }

    internal async Task WriteAsync(WriteBatch? batch, CancellationToken cancellationToken)
    {
        while (batch is { IsDone: false })
        {
            await _store.UpdateAsync(batch.Apply, cancellationToken);
            batch.Committed();
        }
    }

    /// <summary>Ends tasks as their nodes would.</summary>
    internal Task StopAsync(IEnumerable<SwarmTask> tasks, CancellationToken cancellationToken) => _store.UpdateBatchAsync(
        [.. tasks.Where(task => !task.IsFinished()).Select(task => task.Id)],
        static (transaction, id) =>
        {
            var task = transaction.View.Tasks.Get(id)!.Clone();
            task.Status.State = TaskState.Shutdown;
            task.DesiredState = task.DesiredState > TaskState.Shutdown ? task.DesiredState : TaskState.Shutdown;
            transaction.Update(task);
        },
        cancellationToken);

    // In brackets an id follows the name.
    [GeneratedRegex(@" \(~[0-9]{24}\)|~[0-9]{24}")]
    private static partial Regex DraftId();

    private sealed class NoLog(ClusterStore store) : IProposer
    {
        public ValueTask<ulong> ProposeAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken)
        {
            store.Apply(store.View.Index + 1, command.Span);
            return new(store.View.Index);
        }
    }
}
