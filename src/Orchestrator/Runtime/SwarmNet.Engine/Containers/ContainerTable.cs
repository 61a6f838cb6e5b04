using System.Collections.Concurrent;

namespace SwarmNet.Engine.Containers;

/// <summary>The containers of an engine, by id and by name, and their events.</summary>
internal sealed class ContainerTable
{
    private readonly ConcurrentDictionary<string, Container> _containers = new(StringComparer.Ordinal);
    private readonly Lock _naming = new();
    private TaskCompletionSource _changed = NewSignal();

    public event Action<ContainerEvent>? Happened;

    public ICollection<Container> All => _containers.Values;

    /// <summary>Completes at the next addition or removal.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    /// <summary>The container of that id.</summary>
    /// <exception cref="ContainerException">There is none.</exception>
    public Container Get(string id) => _containers.GetValueOrDefault(id) ?? throw ContainerException.NoSuch(id);

    public Container? Named(string name) => _containers.Values.FirstOrDefault(c => c.File.Config.Name == name);

    /// <summary>The container with that id or name, or whose id starts so.</summary>
    public Container Resolve(string key) => _containers.GetValueOrDefault(key) ?? Named(key)
        ?? All.FirstOrDefault(c => key.Length > 0 && c.Id.StartsWith(key, StringComparison.Ordinal))
            ?? throw ContainerException.NoSuch(key);

    /// <summary>Whether a network, PID or IPC mode is <c>container:NAME</c>.</summary>
    public static bool IsShared(string mode) => mode.StartsWith("container:", StringComparison.Ordinal);

    /// <summary>The container whose namespace a mode names; null for another mode.</summary>
    public Container? SharedBy(string mode) => IsShared(mode) ? Resolve(mode.Split(':', 2)[1]) : null;

    /// <summary>Adds a container that is made for the purpose, unless its name is taken.</summary>
    /// <exception cref="ContainerException">It is.</exception>
    public Container Add(string name, Func<Container> make)
    {
        lock (_naming)
        {
            Refuse(name);
            var container = make();
            _containers[container.Id] = container;
            Signal();
            return container;
        }
    }

    /// <summary>Gives a container another name.</summary>
    /// <exception cref="ContainerException">It is taken.</exception>
    public void Rename(Container container, string name)
    {
        lock (_naming)
        {
            Refuse(name);
            container.Change(file => file with { Config = file.Config with { Name = name } });
        }
    }

    public void Publish(string action, Container container, string detail = "", string value = "") =>
        Happened?.Invoke(new ContainerEvent(action, container.Record(), detail.Length == 0 ? null : KeyValuePair.Create(detail, value)));

    public void Publish(ContainerEvent happened) => Happened?.Invoke(happened);

    public void Remove(string id)
    {
        _containers.TryRemove(id, out _);
        Signal();
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void Refuse(string name)
    {
        if (name.Length > 0 && Named(name) is { } other)
        {
            throw new ContainerException(
                $"Conflict. The container name \"/{name}\" is already in use by container \"{other.Id}\". You have to remove (or rename) that container to be able to reuse that name.",
                ContainerError.Conflict);
        }
    }

    private void Signal() => Interlocked.Exchange(ref _changed, NewSignal()).TrySetResult();
}
