using Google.Protobuf;
using SwarmNet.Manager.Files;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Store;

public sealed partial class ClusterStore
{
    private OwnEntry? _expected;

    /// <inheritdoc/>
    public void Apply(ulong index, ReadOnlySpan<byte> command)
    {
        var request = Parse(command);
        var view = _view;
        var changes = new List<StoreEvent>(request.Action.Count);
        foreach (var action in request.Action)
        {
            var target = StoreObject.Target(action)
                ?? throw new InvalidDataException($"Log entry {index} holds an action on an unknown kind of object.");
            var before = view.Get(target);
            if (StoredFile.Of(target) is { Data.IsEmpty: true } logged && StoredFile.Of(before) is { } stored)
            {
                // An update may leave the data out of the log.
                target = logged.With(data: stored.Data).Value;
            }

            switch (action.Action)
            {
                case StoreAction.Types.Kind.Create or StoreAction.Types.Kind.Update:
                    StoreObject.EnsureMeta(target).Version = new Protocol.Version { Index = index };
                    view = view.Set(SharedParts.Share(target, view));
                    changes.Add(new StoreEvent(before is null ? StoreEventKind.Created : StoreEventKind.Updated, before, target));
                    break;
                case StoreAction.Types.Kind.Remove when before is not null:
                    view = view.Remove(target);
                    changes.Add(new StoreEvent(StoreEventKind.Removed, before, null));
                    break;
            }
        }

        Publish(view with { Index = index }, changes);
    }

    /// <inheritdoc/>
    public Action<Stream> CaptureSnapshot()
    {
        // Neither a view nor an object in it ever changes.
        var view = _view;
        return stream => view.ToSnapshot().WriteTo(stream);
    }

    /// <inheritdoc/>
    public void RestoreSnapshot(ulong index, Stream snapshot)
    {
        var stored = StoreSnapshot.Parser.ParseFrom(snapshot);
        IEnumerable<IMessage> objects =
        [
            // What others share parts with comes first.
            .. stored.Clusters, .. stored.Networks, .. stored.Services, .. stored.Nodes,
            .. stored.Tasks, .. stored.Secrets, .. stored.Configs,
        ];
        var view = objects.Aggregate(
            StoreView.Empty with { Features = _view.Features }, (view, value) => view.Set(SharedParts.Share(value, view)));
        Publish(view with { Index = stored.VersionIndex }, [new StoreEvent(StoreEventKind.Resync, null, null)]);
    }

    /// <summary>Announces the entry that is likely to be applied next.</summary>
    internal void Expect(OwnEntry entry) => Volatile.Write(ref _expected, entry);

    /// <summary>Another leader's entry may have taken the expected one's place, so only the same bytes count.</summary>
    private InternalRaftRequest Parse(ReadOnlySpan<byte> command) =>
        Interlocked.Exchange(ref _expected, null) is { } own && command.SequenceEqual(own.Command)
            ? own.Parsed
            : InternalRaftRequest.Parser.ParseFrom(command);

    private void Publish(StoreView view, List<StoreEvent> changes)
    {
        lock (_publishLock)
        {
            _view = view;
            foreach (var watcher in _watchers)
            {
                foreach (var change in changes)
                {
                    watcher.Publish(change);
                }
            }
        }
    }
}
