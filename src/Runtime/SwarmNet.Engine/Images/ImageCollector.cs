using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Registry;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Images;

/// <summary>
/// Removes unused images when their disk is nearly full, the least recently used first. It takes only images that can be pulled again,
/// and keeps the two latest images of each group of containers, so that the group can be rolled back. Superseded images of
/// deployments go however full the disk is.
/// </summary>
/// <param name="store">The images.</param>
/// <param name="containers">Lists all containers, running or not.</param>
/// <param name="groupLabel">The container label whose value names a group, such as a service.</param>
/// <param name="logger">Gets each removal; none when null.</param>
public sealed partial class ImageCollector(
    ImageStore store, Func<IReadOnlyList<ContainerRecord>> containers, string groupLabel, ILogger? logger = null)
{
    // The history's name for groups without containers. No escaped name equals it.
    private const string IdleGroup = "%";

    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(30);

    // An image that was just pulled has no container yet.
    private static readonly TimeSpan s_minAge = TimeSpan.FromMinutes(2);

    private readonly ILogger _logger = logger ?? NullLogger.Instance;
    private readonly KeyedLock _collecting = new();
    private readonly ConcurrentDictionary<(string Group, string ImageId), ContainerRecord> _created = [];
    private Dictionary<string, DateTimeOffset> _lastUsed = [];
    private string[]? _history;

    /// <summary>The disk usage in percent above which images are removed; 100 for never.</summary>
    public int HighPercent { get; init; } = 85;

    /// <summary>The disk usage in percent at which the removal stops.</summary>
    public int LowPercent { get; init; } = 80;

    /// <summary>Removes an ended container that has an owner, so that its image can go. If null, none is removed.</summary>
    public Func<string, CancellationToken, Task>? RemoveContainer { get; init; }

    internal Func<string, double> UsedPercent { get; init; } = folder => DiskSpace.Of(folder).UsedPercent;

    /// <summary>One line for each group: its name, the image of its latest container, and the image before that one.</summary>
    private string HistoryPath => Path.Combine(store.Folder, "rollback");

    /// <summary>Takes note of a new container, which may be gone again before the next check. Does not block.</summary>
    public void NoteCreated(ContainerRecord container)
    {
        if (HighPercent < 100 && container.Labels.TryGetValue(groupLabel, out var group))
        {
            _created[(group, container.ImageId)] = container;
        }
    }

    /// <summary>Checks the disk every 30 seconds, and returns when it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(s_period);
        try
        {
            while (HighPercent < 100 && await timer.WaitForNextTickAsync(cancellationToken))
            {
                try
                {
                    await CollectAsync(TimeProvider.System.GetUtcNow(), cancellationToken);
                }
                catch (Exception e) when (e is IOException or UnauthorizedAccessException or ImageException or ContainerException)
                {
                    LogFailed(e.Message);
                }
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The owner is stopping.
        }
    }

    /// <summary>
    /// Removes every image that can go, for a pull that did not fit. True if there was one. Does nothing while collection is off.
    /// </summary>
    public async Task<bool> MakeRoomAsync(CancellationToken cancellationToken) =>
        HighPercent < 100 && await CollectAsync(TimeProvider.System.GetUtcNow(), isUrgent: true, cancellationToken);

    internal Task CollectAsync(DateTimeOffset now, CancellationToken cancellationToken) =>
        CollectAsync(now, isUrgent: false, cancellationToken);

    private async Task<bool> CollectAsync(DateTimeOffset now, bool isUrgent, CancellationToken cancellationToken)
    {
        using var turn = await _collecting.EnterAsync("", cancellationToken);
        var (users, images) = (containers(), store.List());
        var created = _created.Keys.Select(key => _created.TryRemove(key, out var container) ? container : null).OfType<ContainerRecord>();
        var history = Remember([.. users.Concat(created)], images);
        var kept = users.Where(user => !HasEnded(user)).Select(user => user.ImageId).Concat(history[false]).ToHashSet();

        // The owner of a container that has just ended may not have read its exit status yet.
        var used = users.Where(user => now - user.FinishedAt < s_minAge).Select(user => user.ImageId).Concat(kept).ToHashSet();
        _lastUsed = images.ToDictionary(
            image => image.Id, image => used.Contains(image.Id) ? now : _lastUsed.GetValueOrDefault(image.Id, now));
        var superseded = images.Where(one => !kept.Contains(one.Id) && now - _lastUsed[one.Id] >= s_minAge && IsSuperseded(one, images))
            .Select(one => one.Id).ToHashSet();
        var hasRemoved = superseded.Count > 0 && await RemoveSupersededAsync(superseded, cancellationToken);
        if (!isUrgent && UsedPercent(store.Folder) <= HighPercent)
        {
            return hasRemoved;
        }

        var idle = history[true].ToHashSet();
        var unused = images.Reverse().Where(one => CanGo(one) && !kept.Contains(one.Id) && !store.IsInDoubt(one)
            && !store.IsKept(one.Id) && (store.KeptKeys is not null || !IsCopy(one)))
            .ToLookup(one => now - _lastUsed[one.Id] >= s_minAge);
        var hasOthersSoon = unused[false].Any(one => !idle.Contains(one.Id));
        var candidates = unused[true]
            .OrderBy(one => idle.Contains(one.Id)).ThenBy(one => users.Any(user => user.ImageId == one.Id))
            .ThenBy(one => _lastUsed[one.Id]);
        foreach (var image in candidates)
        {
            // The image of an idle group goes only as a last resort: when the disk is still above the high mark, or a pull needs its room.
            if (isUrgent ? hasRemoved && idle.Contains(image.Id)
                : idle.Contains(image.Id) ? hasOthersSoon || UsedPercent(store.Folder) <= HighPercent
                : UsedPercent(store.Folder) <= LowPercent)
            {
                break;
            }

            foreach (var user in users.Where(user => user.ImageId == image.Id))
            {
                await RemoveEndedAsync(user, cancellationToken);
            }

            var pruned = await store.PruneAsync(one => one.Id == image.Id && CanGo(one), cancellationToken);
            if (pruned.Removed.Count > 0)
            {
                hasRemoved = true;
                LogRemoved(image.RepoTags.Concat(image.RepoDigests).FirstOrDefault(image.Id), pruned.Bytes);
            }
        }

        return hasRemoved;

        bool CanGo(ImageRecord image) => image.CanBePulled || IsSuperseded(image, images);
    }

    private bool IsSuperseded(ImageRecord image, IReadOnlyList<ImageRecord> all)
    {
        // Only the leader knows which images a rollback needs.
        if (store.KeptKeys is null || store.IsKept(image.Id) || image.RepoTags.Count > 0)
        {
            return false;
        }

        if (image.IsDeploymentBuild)
        {
            return true;
        }

        // The newest copy stays, since the node that has the tag may be lost.
        return image.CanBePulled && IsCopy(image)
            && all.Any(other => other.Config.Created > image.Config.Created && Repositories(other).Intersect(Repositories(image)).Any());

        static IEnumerable<string> Repositories(ImageRecord one) =>
            one.RepoTags.Concat(one.RepoDigests).Select(name => Grammar.ImageParts.Split(name).Name);
    }

    /// <summary>An image stays while an ended task's container has it, so that the task's log stays too.</summary>
    private async Task<bool> RemoveSupersededAsync(HashSet<string> ids, CancellationToken cancellationToken)
    {
        var pruned = await store.PruneAsync(one => ids.Contains(one.Id) && one.RepoTags.Count == 0, cancellationToken);
        if (pruned.Removed.Count > 0)
        {
            LogSuperseded(pruned.Bytes);
        }

        return pruned.Removed.Count > 0;
    }

    /// <summary>It came from another node by its ID, without a manifest. No registry has it, so only the leader can give it up.</summary>
    private bool IsCopy(ImageRecord image) =>
        image.RepoDigests.Any(name => name.EndsWith(image.Id, StringComparison.Ordinal))
        && store.Manifests.Find(image.Id, image.Id) is null;

    /// <summary>An owner never starts a container twice.</summary>
    private bool HasEnded(ContainerRecord user) =>
        RemoveContainer is not null && user is { Config.Owner.Length: > 0, State: ContainerState.Exited, FinishedAt: not null };

    private async Task RemoveEndedAsync(ContainerRecord user, CancellationToken cancellationToken)
    {
        try
        {
            await RemoveContainer!(user.Id, cancellationToken);
        }
        catch (ContainerException e) when (e.Error == ContainerError.NotFound)
        {
            // Its owner has removed it meanwhile.
        }
    }

    /// <summary>Updates the history, and returns the images in it by whether their group is idle, which is without containers.</summary>
    private ILookup<bool, string> Remember(IReadOnlyList<ContainerRecord> users, IReadOnlyList<ImageRecord> images)
    {
        _history ??= StoredPath.IsFile(HistoryPath) ? File.ReadAllLines(HistoryPath) : [];
        var known = _history.Select(line => line.Split(' ')).ToLookup(words => words[0], words => words[1..]);
        string[] history =
        [
            .. from user in users
               where user.Labels.ContainsKey(groupLabel)
               orderby user.Created descending
               group user.ImageId by Uri.EscapeDataString(user.Labels[groupLabel]) into members
               let latest = members.Take(1).Concat(known[members.Key].SelectMany(ids => ids)).Concat(members).Distinct().Take(2)
               orderby members.Key
               select $"{members.Key} {string.Join(' ', latest)}",
        ];

        // The node cannot tell a service that is scaled to 0 from one that was removed.
        var active = history.Select(line => line.Split(' ')[0]).ToHashSet();
        var idle = known.Where(group => !active.Contains(group.Key)).SelectMany(group => group.SelectMany(ids => ids.Take(1)));
        history = [.. history, .. idle.Intersect(images.Select(image => image.Id)).Order().Select(id => $"{IdleGroup} {id}")];
        try
        {
            if (!history.SequenceEqual(_history))
            {
                _history = history;
                DurableFile.Replace(HistoryPath, Encoding.UTF8.GetBytes(string.Join('\n', history)), DurableFile.Public);
            }
        }
        catch (IOException e) when (ImageException.IsNoSpace(e))
        {
            // The history in memory is enough for making room.
        }

        return history.Select(line => line.Split(' '))
            .SelectMany(words => words.Skip(1), (words, id) => (IsIdle: words[0] == IdleGroup, Id: id))
            .ToLookup(entry => entry.IsIdle, entry => entry.Id);
    }

    [LoggerMessage(4131, LogLevel.Information, "Removed the unused image {Name} ({Bytes} bytes), because the disk was nearly full")]
    private partial void LogRemoved(string name, long bytes);

    [LoggerMessage(4133, LogLevel.Information, "Removed images of earlier deployments ({Bytes} bytes), which no rollback needs")]
    private partial void LogSuperseded(long bytes);

    [LoggerMessage(4132, LogLevel.Warning, "Unused images could not be removed: {Reason}")]
    private partial void LogFailed(string reason);
}
