namespace SwarmNet.Engine.Containers;

/// <summary>
/// A process in a container, as somebody has it who reads what it writes and writes what it reads. Disposing of it lets go of a container's first process, and kills a further one.
/// </summary>
public interface IAttachedProcess : IAsyncDisposable
{
    /// <summary>Process id on the host; 0 when it does not run.</summary>
    int Pid { get; }

    /// <summary>What the process reads.</summary>
    Stream Input { get; }

    /// <summary>What the process writes; the terminal's output when it has one.</summary>
    Stream Output { get; }

    /// <summary>What the process writes to standard error; null with a terminal.</summary>
    Stream? Error { get; }

    /// <summary>Nobody writes any more: it reads end of file.</summary>
    ValueTask EndInputAsync();

    /// <summary>Waits for the end; the exit code.</summary>
    Task<int> WaitAsync(CancellationToken cancellationToken);

    /// <summary>Sets the size of the terminal; nothing without one.</summary>
    void Resize(ushort rows, ushort columns);
}
