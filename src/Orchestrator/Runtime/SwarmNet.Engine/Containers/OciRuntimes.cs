using System.Collections.Concurrent;

namespace SwarmNet.Engine.Containers;

/// <summary>The OCI runtimes of an engine: crun or runc, and those that the options add.</summary>
internal sealed class OciRuntimes(ContainerEngineOptions options)
{
    private readonly ConcurrentDictionary<string, OciRuntime> _found = new(StringComparer.Ordinal);

    /// <summary>The program for a new container that asks for this runtime; null for the built-in choice.</summary>
    /// <exception cref="ContainerException">There is no such runtime.</exception>
    public string? PathOf(string name)
    {
        name = name.Length > 0 ? name : options.DefaultRuntime;
        if (!options.Runtimes.TryGetValue(name, out var path))
        {
            return name is "" or "runc" or "crun" ? null
                : throw new ContainerException(
                    $"unknown or invalid runtime name: {name}: list this Runtime under \"runtimes\" in daemon.json");
        }

        return (Path.IsPathRooted(path) ? path : OciRuntime.FindOnPath(path)) is { } found && File.Exists(found) ? found
            : throw new ContainerException($"the program {path} of the runtime {name} is missing: install it, or correct its path");
    }

    public OciRuntime Of(Container container) => At(container.File.RuntimePath);

    /// <summary>A missing runtime is looked for again at each use.</summary>
    public OciRuntime At(string? path) => _found.GetOrAdd(
        path ?? "", static (key, options) => OciRuntime.Find(key.Length > 0 ? options with { RuntimePath = key } : options), options);
}
