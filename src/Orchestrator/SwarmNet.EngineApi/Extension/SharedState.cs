using System.Collections.Concurrent;

namespace SwarmNet.EngineApi;

/// <summary>One object of each type, for state that several features, or a feature's routes and hooks, have in common.</summary>
internal sealed class SharedState
{
    private readonly ConcurrentDictionary<Type, Lazy<object>> _objects = new();

    /// <summary>The first caller's function makes the object.</summary>
    public T Get<T>(Func<T> create)
        where T : class => (T)_objects.GetOrAdd(typeof(T), _ => new Lazy<object>(create)).Value;
}
