using Microsoft.Extensions.Logging;
using SwarmNet.Linux;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Balancing.Sockets;
using SwarmNet.Overlay.Repairs;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Network;

/// <summary>
/// By which means each sandbox reaches services. Tasks on the same networks share one balancer by BPF where the kernel can; one that may route or translate packets itself, and a
/// person's container, has its own that sees packets. Callers hold the gate.
/// </summary>
internal sealed partial class TaskBalancers : IDisposable
{
    private readonly BalancerKind? _kind;
    private readonly string _folder;
    private readonly ILogger _logger;
    private readonly Dictionary<string, SocketBalancer> _shared = new(StringComparer.Ordinal);
    private bool _isTried;

    public TaskBalancers(NodeNetworkOptions options, ILogger logger)
    {
        (_kind, _folder, _logger) = (options.Balancer, Path.Combine(options.NamespaceDirectory, "bpf"), logger);
        if (SocketHooks.Exists(_folder))
        {
            Try();
        }
    }

    /// <summary>Null until the first task that can use them, unless an earlier start has left them; and where they do not work.</summary>
    public SocketHooks? Hooks { get; private set; }

    private bool IsWanted => _kind is null or BalancerKind.Bpf;

    /// <summary>
    /// Whether all that a task sends comes from sockets of its own namespace, and goes where they say. Not so with Docker in Docker, a VPN, or a sidecar's rules that look for virtual addresses.
    /// </summary>
    public static bool HasOnlySockets(ContainerSpec? spec) => spec is null
        || (!NetworkSharing.MayChangeNetwork(spec) && !NetworkSharing.IsOwner(spec)
            && !spec.Sysctls.Keys.Any(static name => name.EndsWith("forward", StringComparison.Ordinal) || name.EndsWith("forwarding", StringComparison.Ordinal)));

    /// <summary>The programs, if this task's services and names go by them.</summary>
    /// <exception cref="OverlayException">They were asked for by name, and do not work.</exception>
    public SocketHooks? HooksFor(SwarmTask task)
    {
        if (!IsWanted || !HasOnlySockets(task.Spec?.Container) || File.Exists(SidecarMarkOf(task.Id)))
        {
            return null;
        }

        if (Hooks is null && _kind == BalancerKind.Bpf)
        {
            Hooks = SocketHooks.Open(_folder);
        }
        else if (!_isTried)
        {
            Try();
        }

        return Hooks;
    }

    /// <summary>A balancer of the namespace's own.</summary>
    public IServiceBalancer OpenOwn(NetworkNamespace ns) => ServiceBalancer.Open(ns, IsWanted ? null : _kind);

    /// <summary>The balancer of all tasks on these networks, in this order, now with one more.</summary>
    public IServiceBalancer OpenShared(NetworkNamespace ns, IReadOnlyList<ClientPort> ports, IEnumerable<string> networkIds)
    {
        var name = string.Join(' ', networkIds);
        if (!_shared.TryGetValue(name, out var balancer))
        {
            _shared[name] = balancer = SocketBalancer.Open(Hooks!, name);
            balancer.SharesWalks = true;
            balancer.Overflowed += count => LogOverflow(count, name);
        }

        balancer.AddClient(ns, ports);
        return balancer;
    }

    /// <summary>A task's namespace ends. Its services go with the last that sees them.</summary>
    public void Remove(SandboxState sandbox)
    {
        if (sandbox.Balancer is SocketBalancer shared)
        {
            RemoveClient(shared, sandbox.Namespace, isEnding: true);
        }
        else if (File.Exists(SidecarMarkOf(sandbox.TaskId)))
        {
            File.Delete(SidecarMarkOf(sandbox.TaskId));
        }
    }

    /// <summary>A task has got a sidecar and a balancer of its own, which it keeps when a later daemon adopts it.</summary>
    public void Leave(SandboxState sandbox, SocketBalancer shared)
    {
        var mark = SidecarMarkOf(sandbox.TaskId);
        Directory.CreateDirectory(Path.GetDirectoryName(mark)!);
        File.WriteAllText(mark, "");
        RemoveClient(shared, sandbox.Namespace, isEnding: false);
    }

    /// <summary>These namespaces, by cookie, have ended.</summary>
    public void Forget(Predicate<ulong> which) => DeleteUnwanted(Hooks?.Forget(which));

    /// <summary>A task of an earlier start is served again: if that is by other means now, the programs let go of it.</summary>
    public void Adopted(SwarmTask task, NetworkNamespace ns, IReadOnlyList<ClientPort> ports)
    {
        if (Hooks is { } hooks && HooksFor(task) is null)
        {
            DeleteUnwanted(hooks.Forget(ns, ports));
        }
    }

    /// <summary>The programs themselves.</summary>
    public IReadOnlyList<Repair> Repair(bool inspectOnly) => Hooks?.Repair(inspectOnly) ?? [];

    /// <summary>Removes the programs; there is no sandbox any more.</summary>
    public void Delete()
    {
        Dispose();
        SocketHooks.Delete(_folder);
    }

    /// <summary>Lets go of everything and removes nothing.</summary>
    public void Dispose()
    {
        foreach (var balancer in _shared.Values)
        {
            balancer.Dispose();
        }

        _shared.Clear();
        Hooks?.Dispose();
        (Hooks, _isTried) = (null, false);
    }

    /// <summary>After a change of the setting the programs go with the last namespace that they serve.</summary>
    private void DeleteUnwanted(int? served)
    {
        if (served == 0 && !IsWanted)
        {
            Delete();
        }
    }

    private string SidecarMarkOf(string taskId) => Path.GetFullPath($"{_folder}/../sidecars/{taskId}");

    private void RemoveClient(SocketBalancer shared, NetworkNamespace ns, bool isEnding)
    {
        shared.RemoveClient(ns, isEnding);
        if (shared.ClientCount == 0)
        {
            // Not deleted: a task that is not adopted yet may see them.
            _shared.Remove(_shared.First(named => named.Value == shared).Key);
            shared.Dispose();
            Forget(static _ => false);
        }
    }

    private void Try()
    {
        _isTried = true;
        try
        {
            Hooks = SocketHooks.Open(_folder);
        }
        catch (OverlayException e)
        {
            // Those of before would go on choosing backends that are gone.
            SocketHooks.Delete(_folder);
            LogNoHooks(e.Message);
        }
    }

    [LoggerMessage(3050, LogLevel.Warning, "Virtual addresses are translated packet by packet, which costs more. {Reason}")]
    private partial void LogNoHooks(string reason);

    [LoggerMessage(3051, LogLevel.Warning, "This host's table of services is full: {Count} of the networks {Networks} are translated packet by packet, which costs more")]
    private partial void LogOverflow(int count, string networks);
}
