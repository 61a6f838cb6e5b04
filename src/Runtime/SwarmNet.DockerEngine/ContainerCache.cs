using System.Collections.Concurrent;
using System.Text.Json;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Linux;

namespace SwarmNet.DockerEngine;

/// <summary>The last known state of our containers in Docker Engine, and the folders of their network files.</summary>
internal sealed class ContainerCache(DockerEngineOptions options, DockerApi engine, NamespaceRuntime runtime) : IDisposable
{
    private readonly SemaphoreSlim _looking = new(1, 1);
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ConcurrentDictionary<string, ContainerRecord> Records { get; } = new(StringComparer.Ordinal);

    public Task Changed => Volatile.Read(ref _changed).Task;

    public ContainerRecord? Find(string id) => Records.GetValueOrDefault(id);

    public ContainerRecord Get(string id) => Find(id) ?? throw new ContainerException($"No such container: {id}", ContainerError.NotFound);

    public string FolderOf(string name) => Path.Combine(options.RunFolder, "containers", name);

    public string FolderOf(ContainerRecord container) => FolderOf(ContainerRequest.FilesOf(container));

    /// <summary>Inspects a container and records the answer, one at a time, so that no older state replaces a newer one.</summary>
    public async Task<ContainerRecord?> RefreshAsync(string id, CancellationToken cancellationToken)
    {
        await _looking.WaitAsync(cancellationToken);
        try
        {
            if (ContainerAnswer.TryRead((await engine.AskAsync(HttpMethod.Get, $"/containers/{Uri.EscapeDataString(id)}/json", cancellationToken))!) is not { } found)
            {
                return null;
            }

            var file = Path.Combine(FolderOf(found), "network.json");
            var network = StoredPath.IsFile(file) ? JsonSerializer.Deserialize(await File.ReadAllTextAsync(file, cancellationToken), DockerEngineJson.Default.JoinedNetwork) : null;
            Records[found.Id] = found = found with { Endpoints = network?.Endpoints ?? [], GatewayInterface = network?.GatewayInterface ?? "", Ports = found.IsRunning ? network?.Ports ?? [] : [] };
            TellChange();
            return found;
        }
        catch (ContainerException e) when (e.Error == ContainerError.NotFound)
        {
            Forget(id);
            return null;
        }
        finally
        {
            _looking.Release();
        }
    }

    /// <summary>Waits until the container is so, has ended or is gone; the container then, null in the last case.</summary>
    public async Task<ContainerRecord?> WaitUntilAsync(string id, Func<ContainerRecord, bool> condition, CancellationToken cancellationToken)
    {
        while (true)
        {
            var changed = Changed;
            if (Find(id) is not { IsRunning: true } container || condition(container))
            {
                return Find(id);
            }

            await changed.WaitAsync(cancellationToken);
        }
    }

    public void Forget(string id)
    {
        if (Records.TryRemove(id, out var container))
        {
            runtime.Withdraw(id);
            if (FolderOf(container) is var folder && !Records.Values.Any(other => FolderOf(other) == folder) && StoredPath.IsFolder(folder))
            {
                Directory.Delete(folder, recursive: true);
            }

            TellChange();
        }
    }

    public void Dispose() => _looking.Dispose();

    private void TellChange() => Interlocked.Exchange(ref _changed, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
}
