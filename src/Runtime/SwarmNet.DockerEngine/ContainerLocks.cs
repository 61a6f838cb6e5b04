using System.Collections.Concurrent;

namespace SwarmNet.DockerEngine;

/// <summary>One piece of work at a time for each container. Nothing is kept of a container for which there is none.</summary>
internal sealed class ContainerLocks
{
    private readonly ConcurrentDictionary<string, Task> _busy = new(StringComparer.Ordinal);

    public async Task RunAsync(string id, Func<Task> work, CancellationToken cancellationToken)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        while (_busy.GetOrAdd(id, done.Task) is var other && other != done.Task)
        {
            await other.WaitAsync(cancellationToken);
        }

        try
        {
            await work();
        }
        finally
        {
            _busy.TryRemove(id, out _);
            done.SetResult();
        }
    }
}
