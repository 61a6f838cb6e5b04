using System.ComponentModel;
using System.Text.Json.Nodes;
using SwarmNet.Engine.Containers.Shim;
using SwarmNet.Engine.Images;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Containers;

/// <summary>
/// Takes work out of a container's start: its shim starts beside its network, and the runtime may create it while its predecessor still
/// runs. What no longer fits at the start is dismissed. Callers have the container's turn.
/// </summary>
internal sealed class EarlyShims(ContainerEngineOptions options, ImageStore images, OciRuntimes runtimes, EventThread events)
{
    /// <summary>
    /// Whether the container is the same if it is created long before its start. The mounts below a host's folder, the content of a volume
    /// or a kept layer, and the network interfaces that a sysctl names may all change in between.
    /// </summary>
    public bool CanCreateAhead(Container container) => runtimes.Of(container).IsCrun && container.File is
    {
        StartedAt: null,
        Config: { LayerOwner: null, Spec: { Tty: false, Sysctls.Count: 0 }, Host: { Privileged: false, Devices.Count: 0, PidMode: "" } },
    } file && file.MountPoints.All(mount => mount.Type == "tmpfs") && !Protocol.NetworkSharing.IsOwner(file.Config.Spec);

    /// <summary>Starts the container's shim, unless one waits already.</summary>
    public WaitingShim Start(Container container) =>
        container.Shim ??= new(options.Shim.Count > 0 ? options.Shim : ContainerShim.ThisProgram, OrderOf(container));

    /// <summary>Returns a task that ends when the runtime has finished. After a failure, the start does everything again.</summary>
    public async Task<Task> BeginCreationAsync(Container container, JsonObject bundle, Action<string> withoutScope)
    {
        try
        {
            return await Start(container).BeginCreationAsync(container.File.NetworkNamespace, BasisOf(bundle), withoutScope);
        }
        catch (Win32Exception)
        {
            return Task.CompletedTask;
        }
    }

    /// <summary>Dismisses a shim that has ended, or was prepared for another bundle.</summary>
    public Task DismissUnfitAsync(Container container, JsonObject bundle) =>
        container.Shim is { } shim && shim.Awaits(OrderOf(container))
        && (shim.Basis is null ? !HasTraces(container) : shim.Basis == BasisOf(bundle))
            ? Task.CompletedTask
            : DismissAsync(container);

    /// <summary>Ends a waiting shim, and removes what it or that of an earlier daemon has created.</summary>
    public async Task DismissAsync(Container container)
    {
        await (container.TakeShim()?.DismissAsync() ?? Task.CompletedTask);
        if (HasTraces(container))
        {
            await ContainerProcess.WaitForShimEndAsync(container, events);
            await ForgetRunAsync(container);
            Cgroups.RemoveOf(container.File.Cgroup);
            container.EmptyIo();
        }
    }

    /// <summary>Removes what a shim has left in the runtime: a process perhaps, and the name, which the next start needs.</summary>
    public async Task ForgetRunAsync(Container container)
    {
        if (Directory.Exists(Path.Combine(OciRuntime.RootFolder(options), container.Id)))
        {
            await runtimes.Of(container).RunAsync(["delete", "--force", container.Id], CancellationToken.None);
        }
    }

    /// <summary>Whether a shim has worked on a container that was never launched.</summary>
    private static bool HasTraces(Container container) =>
        container.File.StartedAt is null && StoredPath.IsFile(Path.Combine(container.IoFolder, "lock"));

    /// <summary>A created container keeps the files and namespaces that its bundle's paths led to, so those count too.</summary>
    private static string BasisOf(JsonObject bundle)
    {
        var paths = bundle["mounts"]!.AsArray().Select(mount => (string?)mount!["source"])
            .Concat(bundle["linux"]!["namespaces"]!.AsArray().Select(space => (string?)space!["path"]));
        var inodes = paths.Where(path => path is ['/', ..]).Select(path => FileNodes.TryGetStatus(path!)?.stx_ino);
        return $"{string.Join(' ', inodes)} {bundle.ToJsonString()}";
    }

    private ShimOrder OrderOf(Container container) => new()
    {
        Folder = container.Folder,
        Id = container.Id,
        Cgroup = container.File.Cgroup,
        Layers = images.Layers.Folder,
        Lower = container.File.Lower,
        Runtime = runtimes.Of(container).Path,
        RuntimeRoot = runtimes.Of(container).Root,
        HasTerminal = container.File.Config.Spec.Tty,
        HasInput = container.File.Config.Spec.OpenStdin,
        Subpaths = container.File.Subpaths,
    };
}
