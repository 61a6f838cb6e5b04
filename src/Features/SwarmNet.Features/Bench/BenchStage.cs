using System.Globalization;
using SwarmNet.EngineApi.RemoteAccess;

namespace SwarmNet.Features.Bench;

/// <summary>The networks and services of one pair of nodes: one service with one task for each role that a path needs.</summary>
internal sealed class BenchStage(ClusterStore store, ControlApi control, BenchPair pair, DateTimeOffset expiry, TimeProvider time)
{
    public const string Prefix = "swarm-bench-";

    /// <summary>Where a server listens in its task.</summary>
    public const int TaskPort = BenchRequest.DefaultPort;

    private static readonly TimeSpan s_startTimeout = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan s_removeTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(100);

    private readonly string _name = Prefix + Random.Shared.Next().ToString("x8", CultureInfo.InvariantCulture);
    private readonly Dictionary<bool, string> _networks = [];
    private readonly Dictionary<string, string> _services = [];
    private readonly Dictionary<string, string> _refusals = [];

    /// <summary>Creates everything, and waits until each task runs or has failed.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var role in pair.Paths.SelectMany(path => new[] { path.From, path.To }).Where(role => role.Length > 0).Distinct())
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                // A write is not cancelled: its object would exist without being known here.
                _services[role] = (await control.CreateServiceAsync(await SpecOfAsync(role), CancellationToken.None)).Id;
            }
            catch (ControlException refusal)
            {
                _refusals[role] = refusal.Message;
            }
        }

        await UntilAsync(
            () => _services.Keys.All(role => TaskOf(role)?.Status.State >= TaskState.Running), s_startTimeout, cancellationToken);
    }

    /// <summary>Why a role has no running task; null if it has one, and for the host.</summary>
    public string? ProblemOf(string role) => role.Length == 0 ? null : _refusals.GetValueOrDefault(role) ?? TaskOf(role)?.Status switch
    {
        { State: TaskState.Running } => null,
        { Err.Length: > 0 } status => NodeAnswer.Sentence(status.Err),
        _ => $"the {role} task does not run",
    };

    public SwarmTask? TaskOf(string role) =>
        _services.TryGetValue(role, out var id) ? store.View.TasksOfService(id).FirstOrDefault() : null;

    public Service? ServiceOf(string role) => _services.TryGetValue(role, out var id) ? store.View.Services.Get(id) : null;

    /// <summary>Removes everything. What fails here is left to <see cref="BenchReaper"/>.</summary>
    public async Task RemoveAsync()
    {
        foreach (var id in _services.Values)
        {
            await TryAsync(token => control.RemoveServiceAsync(id, token));
        }

        // A lost node does not confirm that its tasks have ended, and a network can be removed without that.
        await UntilAsync(
            () => _services.Values.SelectMany(store.View.TasksOfService).All(task => task.Status.State > TaskState.Running),
            s_removeTimeout,
            CancellationToken.None);
        foreach (var id in _networks.Values)
        {
            await TryAsync(token => control.RemoveNetworkAsync(id, token));
        }
    }

    private async Task TryAsync(Func<CancellationToken, Task> write)
    {
        using var deadline = new CancellationTokenSource(s_removeTimeout, time);
        await write(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task UntilAsync(Func<bool> condition, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var start = time.GetTimestamp();
        while (!condition() && time.GetElapsedTime(start) < timeout)
        {
            await Task.Delay(s_poll, time, cancellationToken);
        }
    }

    private Annotations Named(string suffix) => new()
    {
        Name = $"{_name}-{suffix}",
        Labels = { [BenchReaper.Label] = expiry.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture) },
    };

    private async Task<ServiceSpec> SpecOfAsync(string role)
    {
        var node = role is BenchPath.Client or BenchPath.Neighbor or BenchPath.EncryptedClient ? pair.Client : pair.Server;
        var spec = new ServiceSpec
        {
            Annotations = Named(role),
            Replicated = new ReplicatedService { Replicas = 1 },
            Task = new TaskSpec
            {
                Container = new ContainerSpec { Image = BenchTask.Image },
                Placement = new Placement { Constraints = { $"node.id=={node.Id}" } },

                // The default condition is "none".
                Restart = new RestartPolicy(),
            },
            Endpoint = new EndpointSpec(),
        };
        if (role == BenchPath.Published)
        {
            spec.Endpoint.Ports.Add(new PortConfig { Protocol = PortProtocol.Tcp, TargetPort = TaskPort });
            spec.Endpoint.Ports.Add(new PortConfig { Protocol = PortProtocol.Udp, TargetPort = TaskPort });
        }
        else
        {
            var network = await NetworkAsync(role is BenchPath.EncryptedClient or BenchPath.EncryptedServer);
            spec.Task.Networks.Add(new NetworkAttachmentConfig { Target = network });
        }

        return spec;
    }

    private async Task<string> NetworkAsync(bool isEncrypted)
    {
        if (_networks.TryGetValue(isEncrypted, out var id))
        {
            return id;
        }

        var spec = new NetworkSpec { Annotations = Named(isEncrypted ? "encrypted" : "plain"), DriverConfig = new() { Name = "overlay" } };
        if (isEncrypted)
        {
            spec.DriverConfig.Options["encrypted"] = "";
        }

        return _networks[isEncrypted] = (await control.CreateNetworkAsync(spec, CancellationToken.None)).Id;
    }
}
