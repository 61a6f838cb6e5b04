using SwarmNet.Protocol;

namespace SwarmNet.Engine.Containers;

/// <summary>Containers of one host. Ids are whole ones of <see cref="List"/>; methods throw <see cref="ContainerException"/> with Docker's sentences.</summary>
public interface IContainerEngine
{
    /// <summary>All containers, newest first: a snapshot.</summary>
    IReadOnlyList<ContainerRecord> List();

    /// <summary>Makes a container of an image that is here.</summary>
    /// <exception cref="Images.ImageException">It is not.</exception>
    Task<ContainerRecord> CreateAsync(ContainerConfig config, CancellationToken cancellationToken);

    /// <summary>Starts it unless it runs; returns when its first process does.</summary>
    Task StartAsync(string id, CancellationToken cancellationToken);

    /// <summary>As <see cref="StartAsync"/>, but false if it was running. A paused container is refused.</summary>
    async Task<bool> TryStartAsync(string id, CancellationToken cancellationToken)
    {
        var state = StateOf(id);
        if (state is ContainerState.Running or ContainerState.Paused)
        {
            return state == ContainerState.Paused ? throw ContainerException.Paused() : false;
        }

        await StartAsync(id, cancellationToken);
        return true;
    }

    /// <summary>Stop signal, grace period (its own when null), kill; returns when its end is on record.</summary>
    Task StopAsync(string id, TimeSpan? grace, CancellationToken cancellationToken);

    /// <summary>Stops it with another signal than its own, if one is given. A negative grace period has no end.</summary>
    Task StopAsync(string id, int? signal, TimeSpan? grace, CancellationToken cancellationToken) =>
        signal is null ? StopAsync(id, grace, cancellationToken)
            : throw new ContainerException("this engine cannot change the stop signal");

    /// <summary>Stops it after the operations that came earlier; false if it then neither runs nor waits for its restart policy.</summary>
    async Task<bool> TryStopAsync(string id, int? signal, TimeSpan? grace, CancellationToken cancellationToken)
    {
        if (StateOf(id) is ContainerState.Created or ContainerState.Exited)
        {
            return false;
        }

        await StopAsync(id, signal, grace, cancellationToken);
        return true;
    }

    /// <summary>Stops it if it runs, and starts it again. Automatic removal does not apply to that exit.</summary>
    async Task RestartAsync(string id, int? signal, TimeSpan? grace, CancellationToken cancellationToken)
    {
        await StopAsync(id, signal, grace, cancellationToken);
        await StartAsync(id, cancellationToken);
    }

    /// <summary>Signals its first process. SIGKILL and its stop signal (any, if it has none) suspend its restart policy.</summary>
    /// <remarks>It does not wait for a start that is under way, as <see cref="TryKillAsync"/> does.</remarks>
    void Kill(string id, int signal);

    /// <summary>
    /// Signals it after the operations that came earlier; false if it then neither runs nor waits for its restart policy. After SIGKILL it
    /// returns when the container's end is on record.
    /// </summary>
    async Task<bool> TryKillAsync(string id, int signal, CancellationToken cancellationToken)
    {
        if (StateOf(id) is ContainerState.Created or ContainerState.Exited)
        {
            return false;
        }

        var end = signal == Tmds.Linux.LibC.SIGKILL ? WaitAsync(id, WaitCondition.NotRunning, cancellationToken) : Task.CompletedTask;
        Kill(id, signal);
        await end;
        return true;
    }

    /// <summary>Freezes all its processes, or lets them go on.</summary>
    Task PauseAsync(string id, bool isPaused, CancellationToken cancellationToken);

    /// <summary>Gives it another name.</summary>
    void Rename(string id, string name);

    /// <summary>As <see cref="Rename"/>, without blocking while the container's networks learn the name.</summary>
    Task RenameAsync(string id, string name)
    {
        Rename(id, name);
        return Task.CompletedTask;
    }

    /// <summary>Changes limits and restart policy; what is null stays.</summary>
    Task UpdateAsync(string id, ResourceRequirements? resources, Func<HostOptions, HostOptions> change, CancellationToken cancellationToken);

    /// <summary>Puts it on a network, or changes nothing when it is on that.</summary>
    Task ConnectAsync(string id, string network, EndpointRequest request, CancellationToken cancellationToken);

    /// <summary>Takes it off a network.</summary>
    Task DisconnectAsync(string id, string network, CancellationToken cancellationToken);

    /// <summary>Takes its own name for another container away.</summary>
    Task UnlinkAsync(string id, string alias, CancellationToken cancellationToken);

    /// <summary>Removes it, and <paramref name="withVolumes"/> its anonymous volumes that no other container has; one that runs only with <paramref name="force"/>, which kills it.</summary>
    Task RemoveAsync(string id, bool force, bool withVolumes, CancellationToken cancellationToken);

    /// <summary>What it wrote, by lines; ends at the end of the log, or with the container when following.</summary>
    IAsyncEnumerable<ContainerLogEntry> ReadLogAsync(string id, ContainerLogQuery query, CancellationToken cancellationToken);

    /// <summary>What it uses now; null when it does not run.</summary>
    ContainerStats? ReadStats(string id);

    /// <summary>Its processes as ps(1) of the host shows them with these arguments: a row of titles, then the processes.</summary>
    Task<IReadOnlyList<IReadOnlyList<string>>> ListProcessesAsync(string id, IReadOnlyList<string> arguments, CancellationToken cancellationToken);

    /// <summary>Waits for an end; the exit code.</summary>
    Task<int> WaitAsync(string id, WaitCondition condition, CancellationToken cancellationToken);

    /// <summary>Refuses an exec that could not start now, such as one of an unknown user. An engine may leave that to the start.</summary>
    void CheckExec(string id, ExecRequest request)
    {
    }

    /// <summary>Runs a further process in it.</summary>
    Task<IAttachedProcess> StartExecAsync(string id, ExecRequest request, CancellationToken cancellationToken);

    /// <summary>Attaches to its first process; to the one of its next start when it does not run. A task has no second start.</summary>
    IAttachedProcess Attach(string id);

    /// <summary>Sets the size of its terminal; nothing without one.</summary>
    void Resize(string id, ushort rows, ushort columns);

    /// <summary>Its files, to be read, or to be written as well: one that does not run cannot be started before that is over.</summary>
    Task<ContainerFiles> OpenFilesAsync(string id, FileAccess access, CancellationToken cancellationToken);

    /// <summary>What it has changed in its image's files, volumes apart.</summary>
    Task<IReadOnlyList<ContainerChange>> ListChangesAsync(string id, CancellationToken cancellationToken);

    /// <summary>Makes an image of its own and of what it has changed.</summary>
    /// <exception cref="Images.ImageException">The image's name or a change of its defaults is wrong.</exception>
    Task<Images.ImageRecord> CommitAsync(string id, CommitRequest request, CancellationToken cancellationToken);

    private ContainerState StateOf(string id) => (List().FirstOrDefault(one => one.Id == id) ?? throw ContainerException.NoSuch(id)).State;
}

/// <summary>What of a container is waited for.</summary>
public enum WaitCondition
{
    /// <summary>That it does not run, which may be so already.</summary>
    NotRunning,

    /// <summary>Its next end, after a start that may be still to come.</summary>
    NextExit,

    /// <summary>Its removal.</summary>
    Removed,
}
