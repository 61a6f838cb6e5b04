using SwarmNet.Overlay.Counting;

namespace SwarmNet.Agent.Network.Traffic;

/// <summary>
/// The counts of a node's tasks, added up by service, from the first reading on: a restarted daemon that began at the sum of the tasks that are left would show a leap.
/// What a task has counted stays when it goes. Not thread-safe.
/// </summary>
internal sealed class ServiceLedger(TimeProvider time)
{
    /// <summary>How long a service outlasts its last task here: a worker cannot tell a removal from a replacement.</summary>
    public static readonly TimeSpan Linger = TimeSpan.FromMinutes(5);

    private readonly Dictionary<string, (string Service, Func<EndpointCount?> Read, EndpointCount? Last)> _tasks = [];
    private readonly Dictionary<string, (EndpointCount Sum, long SeenAt)> _services = [];
    private bool _isRead;

    /// <summary><paramref name="read"/> gives null when it fails; <paramref name="isAdopted"/> says that the task has counted under an earlier daemon.</summary>
    public void Add(string taskId, string service, bool isAdopted, Func<EndpointCount?> read) => _tasks[taskId] = (service, read, _isRead && !isAdopted ? new EndpointCount() : null);

    /// <summary>While the task can still be read.</summary>
    public void Remove(string taskId)
    {
        if (_isRead && _tasks.ContainsKey(taskId))
        {
            Book(taskId, isLast: true);
            Expire();
        }

        _tasks.Remove(taskId);
    }

    public Dictionary<string, EndpointCount> Read()
    {
        _isRead = true;
        _tasks.Keys.ToList().ForEach(taskId => Book(taskId, isLast: false));
        Expire();
        return _services.ToDictionary(service => service.Key, service => service.Value.Sum);
    }

    private void Book(string taskId, bool isLast)
    {
        var (service, read, last) = _tasks[taskId];
        if ((read() ?? last) is { } now)
        {
            var closed = now with { Established = 0 };
            _services[service] = (_services.GetValueOrDefault(service).Sum.Plus(last ?? closed, isLast ? closed : now), time.GetTimestamp());
            _tasks[taskId] = (service, read, now);
        }
    }

    private void Expire() => _services.Where(service => time.GetElapsedTime(service.Value.SeenAt) > Linger).Select(service => service.Key)
        .Except(_tasks.Values.Select(task => task.Service)).ToList().ForEach(service => _services.Remove(service));
}
