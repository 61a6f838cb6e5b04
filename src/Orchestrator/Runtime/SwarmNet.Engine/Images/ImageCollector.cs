using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Engine.Containers;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Images;

/// <summary>
/// Removes unused images when their disk is nearly full, the least recently used first. It takes only images that can be pulled again,
/// and keeps the two latest images of each group of containers, so that the group can be rolled back.
/// </summary>
/// <param name="store">The images.</param>
/// <param name="containers">Lists all containers, running or not.</param>
/// <param name="groupLabel">The container label whose value names a group, such as a service.</param>
/// <param name="logger">Gets each removal; none when null.</param>
public sealed partial class ImageCollector(
    ImageStore store, Func<IReadOnlyList<ContainerRecord>> containers, string groupLabel, ILogger? logger = null)
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(30);

    // An image that was just pulled has no container yet.
    private static readonly TimeSpan s_minAge = TimeSpan.FromMinutes(2);

    private readonly ILogger _logger = logger ?? NullLogger.Instance;
    private Dictionary<string, DateTimeOffset> _lastUsed = [];
    private string[]? _history;

    /// <summary>The disk usage in percent above which images are removed; 100 for never.</summary>
    public int HighPercent { get; init; } = 85;

    /// <summary>The disk usage in percent at which the removal stops.</summary>
    public int LowPercent { get; init; } = 80;

    internal Func<string, double> UsedPercent { get; init; } = folder =>
        new DriveInfo(folder) is { TotalSize: > 0 } disk ? 100 - (100.0 * disk.AvailableFreeSpace / disk.TotalSize) : 0;

    /// <summary>One line for each group: its name, the image of its latest container, and the image before that one.</summary>
    private string HistoryPath => Path.Combine(store.Folder, "rollback");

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
                catch (Exception e) when (e is IOException or UnauthorizedAccessException or ImageException)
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

    internal async Task CollectAsync(DateTimeOffset now, CancellationToken cancellationToken)
    {
        var users = containers();
        var kept = users.Select(user => user.ImageId).Concat(Remember(users)).ToHashSet();
        var images = store.List();
        _lastUsed = images.ToDictionary(
            image => image.Id, image => kept.Contains(image.Id) ? now : _lastUsed.GetValueOrDefault(image.Id, now));
        if (UsedPercent(store.Folder) <= HighPercent)
        {
            return;
        }

        foreach (var image in images.Reverse().Where(one => now - _lastUsed[one.Id] >= s_minAge).OrderBy(one => _lastUsed[one.Id]))
        {
            if (UsedPercent(store.Folder) <= LowPercent)
            {
                break;
            }

            var pruned = await store.PruneAsync(one => one.Id == image.Id && one.CanBePulled, cancellationToken);
            if (pruned.Removed.Count > 0)
            {
                LogRemoved(image.RepoTags.Concat(image.RepoDigests).FirstOrDefault(image.Id), pruned.Bytes, HighPercent);
            }
        }
    }

    /// <summary>Updates the history, and returns the images in it. A group is forgotten with its last container.</summary>
    private IEnumerable<string> Remember(IReadOnlyList<ContainerRecord> users)
    {
        _history ??= File.Exists(HistoryPath) ? File.ReadAllLines(HistoryPath) : [];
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

        return history.SelectMany(line => line.Split(' ').Skip(1));
    }

    [LoggerMessage(4131, LogLevel.Information,
        "Removed the unused image {Name} ({Bytes} bytes), because the disk was more than {Percent} % full")]
    private partial void LogRemoved(string name, long bytes, int percent);

    [LoggerMessage(4132, LogLevel.Warning, "Unused images could not be removed: {Reason}")]
    private partial void LogFailed(string reason);
}
