using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Linux;
using static SwarmNet.DockerEngine.EngineMessage;

namespace SwarmNet.DockerEngine;

/// <summary>
/// The pause containers in an engine. One stands in a finished network namespace, so that the engine can put a container there as into any other container's network. It holds
/// nothing: one that is lost is made again at the next start. Calls for one container must not overlap.
/// </summary>
internal sealed class PauseContainers(DockerApi engine) : IDisposable
{
    // An archive without files: its two closing blocks (POSIX.1, ustar).
    private const int EmptyArchiveBytes = 1024;

    private static readonly string[] s_programFolders = ["/usr", "/bin", "/lib", "/lib64"];
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, string> _names = new(StringComparer.Ordinal);
    private readonly SemaphoreSlim _importing = new(1, 1);

    /// <summary>Takes up those that the engine has: the ids of the containers that they are for.</summary>
    public async Task<ICollection<string>> AdoptAsync(CancellationToken cancellationToken)
    {
        foreach (var pause in await engine.ListContainersAsync(PauseRequest.ForLabel, cancellationToken))
        {
            // An image can have the label, and cannot choose the name.
            if (Text((pause?["Names"] as JsonArray)?.FirstOrDefault()).TrimStart('/') is var name && name.StartsWith(PauseRequest.NamePrefix, StringComparison.Ordinal))
            {
                _names[Text(pause!["Labels"]?[PauseRequest.ForLabel])] = name;
            }
        }

        return _names.Keys;
    }

    /// <summary>Returns when a new pause container of the container is in the namespace; at once where it needs none.</summary>
    /// <exception cref="ContainerException">It does not get there. It is for <see cref="RemoveAsync"/> then.</exception>
    public async Task StartAsync(ContainerRecord container, string? namespacePath, CancellationToken cancellationToken)
    {
        if (Text(PauseRequest.KeptIn(container.Labels)?["Name"]) is not { Length: > 0 } name)
        {
            return;
        }

        try
        {
            using var wanted = NetworkNamespace.Open(namespacePath ?? throw new ContainerException("its network is gone"));
            await RemoveAsync(container.Id, cancellationToken);
            await ImportAsync(cancellationToken);
            _names[container.Id] = name;

            // Not given up halfway: the engine would make it after it was looked for to be removed.
            await engine.AskAsync(HttpMethod.Post, "/containers/create?name=" + name, CancellationToken.None, PauseRequest.Of(container, namespacePath, s_programFolders.Where(Directory.Exists)));
            await engine.AskAsync(HttpMethod.Post, $"/containers/{name}/start", cancellationToken);
            await WaitUntilInAsync(name, wanted, cancellationToken);
        }
        catch (Exception e) when (e is LinuxException or ContainerException { Error: not ContainerError.Unavailable })
        {
            throw new ContainerException($"the pause container of {container.Name}, which runs this host's nsenter and sleep, did not start: {e.Message}", ContainerError.NotStarted, e);
        }
    }

    /// <summary>Removes that of the container with that id, if it has one.</summary>
    public async Task RemoveAsync(string id, CancellationToken cancellationToken)
    {
        if (!_names.TryGetValue(id, out var name))
        {
            return;
        }

        try
        {
            await engine.AskAsync(HttpMethod.Delete, $"/containers/{name}?force=1", cancellationToken);
        }
        catch (ContainerException e) when (e.Error is ContainerError.NotFound or ContainerError.Conflict)
        {
            // Somebody else has removed it, or is at it.
        }

        _names.TryRemove(id, out _);
    }

    public void Dispose() => _importing.Dispose();

    /// <summary>Asked each time: people prune images.</summary>
    private async Task ImportAsync(CancellationToken cancellationToken)
    {
        await _importing.WaitAsync(cancellationToken);
        try
        {
            await engine.AskAsync(HttpMethod.Get, $"/images/{PauseRequest.Image}/json", cancellationToken);
        }
        catch (ContainerException e) when (e.Error == ContainerError.NotFound)
        {
            using var archive = new ByteArrayContent(new byte[EmptyArchiveBytes]);
            await engine.CreateImageAsync("fromSrc=-&repo=" + PauseRequest.Image, null, archive, cancellationToken);
        }
        finally
        {
            _importing.Release();
        }
    }

    private async Task WaitUntilInAsync(string name, NetworkNamespace wanted, CancellationToken cancellationToken)
    {
        var started = Environment.TickCount64;
        while ((await engine.AskAsync(HttpMethod.Get, $"/containers/{name}/json", cancellationToken))?["State"]?["Pid"]?.GetValue<int>() is > 0 and var process)
        {
            if (new FileInfo($"/proc/{process}/ns/net").LinkTarget == $"net:[{wanted.Id}]")
            {
                return;
            }

            if (Environment.TickCount64 - started > s_patience.TotalMilliseconds)
            {
                throw new ContainerException($"its process {process} was not in {wanted.Path} within {s_patience.TotalSeconds} s");
            }

            await Task.Delay(10, cancellationToken);
        }

        await using var log = await engine.OpenAsync(HttpMethod.Get, $"/containers/{name}/logs?timestamps=1&stderr=1&tail=1", cancellationToken);
        var said = await LogStream.ReadAsync(log, hasFrames: true, cancellationToken).Select(line => Encoding.UTF8.GetString(line.Line.Span).Trim()).FirstOrDefaultAsync(cancellationToken);
        throw new ContainerException(said ?? "it has ended");
    }
}
