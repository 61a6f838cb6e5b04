using Microsoft.Extensions.Logging;
using SwarmNet.Agent.Tasks;
using SwarmNet.Engine.Networks;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Overlay.Networks;
using SwarmNet.Overlay.Policy;
using SwarmNet.Overlay.Repairs;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Network.Policy;

/// <summary>
/// Puts the assigned network policy in force on this node's sandboxes. Nothing is made in the kernel while there is none. Callers hold
/// the gate, except where a member says otherwise.
/// </summary>
/// <remarks>
/// A marker file says that the node had a policy when its daemon stopped. Until a manager has sent it again, the kernel's tables stay as
/// they are, and no container starts.
/// </remarks>
internal sealed class NodePolicy : IAsyncDisposable
{
    private const string Problem = "the network policy", MarkerProblem = "the network policy's marker";
    private const string ListProblems = NetworkProblems.Prefix + "policy lists", FlowProblems = NetworkProblems.Prefix + "policy flows";

    private readonly Lock _lock = new();
    private readonly AssignedPolicy _assigned = new();
    private readonly Dictionary<string, SandboxPorts> _sandboxes = [];
    private readonly TaskCompletionSource _known = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly string _folder;
    private readonly string _marker;
    private readonly NodeProblems _problems;
    private readonly RefreshLoop _refresh;
    private readonly Func<HostFacts> _readHost;
    private HostFacts _host = HostFacts.None;
    private NetworkPolicy? _kernel;
    private Dictionary<string, ServicePolicy>? _written;
    private bool _hasMarker, _isStale, _mayRevoke;
    private string? _failure;

    public NodePolicy(NodeNetworkOptions options, NetworkGate gate, HostEdge edge, ILogger logger)
    {
        (_folder, _marker, _problems) = (Path.Combine(options.NamespaceDirectory, "policy"), options.PolicyMarkerPath, edge.Problems);
        _readHost = () => _host.Refresh(options.ResolvConfPath, edge.Dns);
        _refresh = new RefreshLoop((_, token) => gate.RunAsync(Refresh, token), TimeSpan.Zero, logger);
        if (!(_hasMarker = StoredPath.IsFile(_marker)))
        {
            _known.SetResult();
        }

        _isStale = Bpf.BpfFileSystem.IsMounted(_folder);
        _failure = _isStale ? Try(() => _kernel = NetworkPolicy.Open(_folder)) : null;
    }

    /// <summary>Completes when the policy is known. Needs no gate.</summary>
    public Task Known => _known.Task;

    /// <summary>The same, or at once if the kernel still has the policy of the last daemon.</summary>
    public Task KnownOrKept => _kernel is null ? Known : Task.CompletedTask;

    /// <summary>False while this node has no policy. Needs no gate.</summary>
    public bool IsInUse => Locked(() => _assigned.Parts.Count > 0);

    private AssignedPolicy? Assigned => Known.IsCompleted ? _assigned : null;

    /// <summary>Takes a manager's message before its tasks are stored. Needs no gate.</summary>
    public void Use(AssignmentsMessage message)
    {
        lock (_lock)
        {
            if (message.Policy.Count > 0 || (message.Type == AssignmentsMessage.Types.Type.Complete && (_assigned.Parts.Count > 0 || _hasMarker)))
            {
                _mayRevoke |= _assigned.Apply(message);
                _isStale = true;
                WriteMarker(_assigned.Parts.Count > 0);
                _known.TrySetResult();
                _refresh.Request("");
            }
        }
    }

    /// <summary>Guards a sandbox's port on a network, before it is attached.</summary>
    public void Add(SandboxState sandbox, OverlayNetwork network, LocalEndpoint endpoint) => Add(sandbox, ports =>
    {
        _sandboxes.Values.Where(other => other != ports).ToList().ForEach(other => other.Yield(network, endpoint.Address));
        ports.Add(network, endpoint.Address, endpoint.Address6?.Address);
    });

    /// <summary>Guards a sandbox's port on the gateway.</summary>
    public void Add(SandboxState sandbox, HostGateway gateway) => Add(sandbox, ports => ports.Add(gateway, sandbox.GatewayAddress!));

    /// <summary>Makes sure that a container may use its sandbox.</summary>
    /// <exception cref="TaskException">A rule protects it, and is not in force.</exception>
    public void Require(string taskId)
    {
        lock (_lock)
        {
            Refresh();
            if (_sandboxes.TryGetValue(taskId, out var ports) && (_failure ?? ports.Failure) is { } failure && ports.IsProtectedBy(_assigned))
            {
                throw new TaskException($"this node cannot enforce the network policy: {failure}");
            }
        }
    }

    /// <summary>After its ports are gone.</summary>
    public void Remove(string taskId)
    {
        lock (_lock)
        {
            if (_sandboxes.Remove(taskId, out var ports))
            {
                using (ports)
                {
                    _failure = (_kernel is null ? null : Try(() => ports.Release(_kernel))) ?? _failure;
                }

                _isStale |= _kernel is not null && (_assigned.Parts.Count == 0 || ports.Failure is not null);
                Refresh();
            }
        }
    }

    /// <summary>Also tries again what has failed.</summary>
    public IReadOnlyList<Repair> Repair(bool inspectOnly) => Locked(() =>
    {
        _isStale |= !inspectOnly && _kernel is not null;
        Refresh();
        ReportFlows();
        return _kernel?.Repair(inspectOnly) ?? [];
    });

    /// <summary>What this node has denied, and the id of each service that it knows by name. Needs no gate.</summary>
    public (IReadOnlyList<PolicyDenial> Denials, IReadOnlyDictionary<string, ServicePolicy> Services) ReadDenials() =>
        Locked(() => (_kernel?.GetDenials() ?? [], _assigned.Services));

    /// <summary>The node leaves its swarm, and has removed its sandboxes.</summary>
    public void Delete()
    {
        lock (_lock)
        {
            _assigned.Apply(new AssignmentsMessage { Type = AssignmentsMessage.Types.Type.Complete });
            _kernel?.Delete();
            (_kernel, _written) = (null, null);
            WriteMarker(false);
        }
    }

    /// <summary>The policy stays in force. Without the gate.</summary>
    public async ValueTask DisposeAsync()
    {
        await _refresh.DisposeAsync().ConfigureAwait(false);
        lock (_lock)
        {
            _kernel?.Dispose();
            _kernel = null;
            _sandboxes.Values.ToList().ForEach(ports => ports.Dispose());
        }
    }

    private static string? Try(Action step)
    {
        try
        {
            step();
            return null;
        }
        catch (Exception e) when (e is OverlayException or LinuxException or NetlinkException or IOException or ArgumentException)
        {
            return e.Message;
        }
    }

    private T Locked<T>(Func<T> read)
    {
        lock (_lock)
        {
            return read();
        }
    }

    private void Add(SandboxState sandbox, Action<SandboxPorts> add)
    {
        lock (_lock)
        {
            var ports = _sandboxes[sandbox.TaskId] = _sandboxes.GetValueOrDefault(sandbox.TaskId)
                ?? new SandboxPorts(sandbox.Namespace.Path, sandbox.ServiceName.Length > 0 ? sandbox.ServiceName : null);
            add(ports);
            Refresh();
            if (_kernel is not null)
            {
                Follow(ports, releases: true);
                Follow(ports, releases: false);
                Report();
            }
        }
    }

    private void WriteMarker(bool isWanted)
    {
        if (isWanted != _hasMarker)
        {
            var failure = Try(isWanted ? () => DurableFile.Replace(_marker, [], DurableFile.Secret) : () => DurableFile.Delete(_marker));
            _hasMarker = failure is null ? isWanted : _hasMarker;
            _problems.Report(MarkerProblem, failure is null ? null : $"cannot be written, so a restart would lift the policy for a moment: {failure}");
        }
    }

    private void Refresh()
    {
        lock (_lock)
        {
            if (Assigned is not null && (_isStale || _failure is not null))
            {
                _isStale = false;
                _failure = _kernel is null && _assigned.Parts.Count == 0 ? null : Try(Write);
                Report();
            }
        }
    }

    /// <summary>Guards go before the rules that they read, and come after them.</summary>
    private void Write()
    {
        _kernel ??= NetworkPolicy.Open(_folder);
        _sandboxes.Values.ToList().ForEach(ports => Follow(ports, releases: true));
        var host = _assigned.Services.Values.Any(service => service.EgressTo.Length + service.EgressLimit.Length > 0) ? _readHost() : _host;
        if (_written != _assigned.Services || !ReferenceEquals(host, _host))
        {
            var fitted = new FittedPolicy(_assigned, host, NetworkPolicy.Capacity);
            _mayRevoke |= !ReferenceEquals(host, _host) || fitted.Problems.Any();
            _kernel.SetWorkloads(fitted.Workloads, fitted.NetworkClients);
            _kernel.KeepNetworks(_assigned.Parts.Keys);
            _problems.Set(ListProblems, fitted.Problems);
            (_written, _host) = (_assigned.Services, host);
        }

        foreach (var (id, part) in _assigned.Parts.Where(part => part.Key.Length > 0 && !part.Value.IsWritten))
        {
            _kernel.SetNetwork(id, part.Isolation, part.Peers);
            part.IsWritten = true;
        }

        _sandboxes.Values.ToList().ForEach(ports => Follow(ports, releases: false));
        if (_mayRevoke)
        {
            _kernel.CloseDenied();
            _mayRevoke = false;
        }

        if (_assigned.Parts.Count == 0 && !_kernel.HasGuards)
        {
            _kernel.Delete();
            (_kernel, _written) = (null, null);
        }
    }

    /// <summary>One broken sandbox must not hold up the others.</summary>
    private void Follow(SandboxPorts ports, bool releases)
    {
        var failure = Try(() => ports.Follow(_kernel!, Assigned, releases));
        ports.Failure = releases ? failure : failure ?? ports.Failure;
    }

    private void ReportFlows()
    {
        var usage = _kernel?.GetFlowUsage();
        (FlowTableUsage? Usage, string Flows)[] tables = [(usage?.Tcp, "TCP connections"), (usage?.Other, "UDP and other flows")];
        _problems.Set(FlowProblems, tables.Where(table => table.Usage?.IsFull == true).Select(table => new NodeProblem
        {
            Kind = NodeProblem.Types.Area.Network,
            Subject = $"the network policy's table of {table.Flows}",
            Text = $"is full ({table.Usage!.Value.Capacity} entries), "
                + "so an idle flow loses its server's packets until its client sends again",
            Remedy = "find the service that opens so many flows in the traffic map, or spread the tasks over more nodes",
            AffectsAllTasks = true,
            IsWarning = true,
        }));
    }

    private void Report() => _problems.Report(
        Problem,
        (_failure ?? _sandboxes.Values.Select(ports => ports.Failure).FirstOrDefault(text => text is not null)) is { } failure
            ? $"is not in force, and protected tasks do not start here: {failure}"
            : null,
        "the node needs Linux 5.14 with BPF; drain it if protected tasks run there");
}
