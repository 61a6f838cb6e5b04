using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Containers;

/// <summary>The OCI runtimes of an engine: crun or runc, and those that the options add.</summary>
internal sealed class OciRuntimes(ContainerEngineOptions options)
{
    private readonly ConcurrentDictionary<string, OciRuntime> _found = new(StringComparer.Ordinal);
    private readonly Lock _writing = new();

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

        var program = (Path.IsPathRooted(path) ? path : Programs.Find(path)) is { } found && File.Exists(found) ? found
            : throw new ContainerException($"the program {path} of the runtime {name} is missing: install it, or correct its path");
        return options.RuntimeArguments.GetValueOrDefault(name) is [_, ..] arguments ? WriteWrapper(program, arguments) : program;
    }

    public OciRuntime Of(Container container) => At(container.File.RuntimePath);

    /// <summary>A missing runtime is looked for again at each use.</summary>
    public OciRuntime At(string? path) => _found.GetOrAdd(
        path ?? "", static (key, options) => OciRuntime.Find(key.Length > 0 ? options with { RuntimePath = key } : options), options);

    /// <summary>
    /// Returns a script that adds the arguments. Its folder is named after its content, so older containers keep theirs. It has the
    /// program's file name, by which crun is recognized.
    /// </summary>
    private string WriteWrapper(string program, IReadOnlyList<string> arguments)
    {
        var words = arguments.Prepend(program).Select(word => $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'");
        var script = Encoding.UTF8.GetBytes($"#!/bin/sh\nexec {string.Join(' ', words)} \"$@\"\n");
        var folder = Path.Combine(options.StateFolder, "runtimes", Convert.ToHexStringLower(SHA256.HashData(script))[..16]);
        var wrapper = Path.Combine(folder, Path.GetFileName(program));
        lock (_writing)
        {
            if (!File.Exists(wrapper))
            {
                Directory.CreateDirectory(folder);
                DurableFile.Replace(wrapper, script, DurableFile.Secret | UnixFileMode.UserExecute);
            }
        }

        return wrapper;
    }
}
