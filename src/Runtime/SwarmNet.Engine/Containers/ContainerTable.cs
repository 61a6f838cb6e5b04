using System.Collections.Concurrent;

namespace SwarmNet.Engine.Containers;

/// <summary>The containers of an engine, by id and by name, and their events.</summary>
internal sealed class ContainerTable
{
    private const int IdLength = 64;

    private readonly ConcurrentDictionary<string, Container> _containers = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _reserved = new(StringComparer.Ordinal); // IDs of containers being created, by name
    private readonly Lock _naming = new();
    private TaskCompletionSource _changed = NewSignal();

    public event Action<ContainerEvent>? Happened;

    public ICollection<Container> All => _containers.Values;

    /// <summary>Completes at the next addition or removal.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    /// <summary>The container of that id or name. The id of a removed container never finds one that is named like it.</summary>
    /// <exception cref="ContainerException">There is none.</exception>
    public Container Get(string id) =>
        _containers.GetValueOrDefault(id) ?? (id.Length is 0 or IdLength ? null : Named(id)) ?? throw ContainerException.NoSuch(id);

    public Container? Named(string name) => _containers.Values.FirstOrDefault(c => c.File.Config.Name == name);

    /// <summary>The container with that id or name, or whose id starts so.</summary>
    public Container Resolve(string key) => _containers.GetValueOrDefault(key) ?? Named(key)
        ?? All.FirstOrDefault(c => key.Length > 0 && c.Id.StartsWith(key, StringComparison.Ordinal))
            ?? throw ContainerException.NoSuch(key);

    /// <summary>Whether a network, PID or IPC mode is <c>container:NAME</c>.</summary>
    public static bool IsShared(string mode) => mode.StartsWith("container:", StringComparison.Ordinal);

    /// <summary>The container whose namespace a mode names; null for another mode.</summary>
    public Container? SharedBy(string mode) => IsShared(mode) ? Resolve(mode.Split(':', 2)[1]) : null;

    /// <summary>Adds a container that an earlier process stored.</summary>
    public void Add(Container container)
    {
        _containers[container.Id] = container;
        Signal();
    }

    /// <summary>
    /// Reserves the name, or a random one if it is empty, and adds the container that <paramref name="create"/> stores under it. That
    /// runs outside the lock, so that containers do not wait for each other's disk writes.
    /// </summary>
    /// <exception cref="ContainerException">The name is taken.</exception>
    public Container Add(string id, string name, Func<string, Container> create)
    {
        lock (_naming)
        {
            Refuse(name);
            while (name.Length == 0 || HolderOf(name) is not null)
            {
                name = RandomNames.Next(Random.Shared);
            }

            _reserved[name] = id;
        }

        try
        {
            var container = create(name);
            Add(container);
            return container;
        }
        finally
        {
            lock (_naming)
            {
                _reserved.Remove(name);
            }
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

    private string? HolderOf(string name) => _reserved.GetValueOrDefault(name) ?? Named(name)?.Id;

    private void Refuse(string name)
    {
        if (name.Length > 0 && HolderOf(name) is { } other)
        {
            throw new ContainerException(
                $"Conflict. The container name \"/{name}\" is already in use by container \"{other}\". "
                + "You have to remove (or rename) that container to be able to reuse that name.",
                ContainerError.Conflict);
        }
    }

    private void Signal() => Interlocked.Exchange(ref _changed, NewSignal()).TrySetResult();
}
