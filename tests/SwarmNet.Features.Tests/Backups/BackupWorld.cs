using System.Collections.Immutable;
using System.Text.Json.Nodes;
using SwarmNet.EngineApi;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.StackBackups;
using SwarmNet.Features.Tests.Volumes.Simulation;
using SwarmNet.Features.Volumes;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Store;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Backups;

/// <summary>The client or the leader has died.</summary>
internal sealed class SimulatedDeathException : Exception;

/// <summary>A simulated swarm whose leader finishes restores, and can die at any write or at any request to a node.</summary>
internal sealed class BackupWorld : IAsyncDisposable
{
    private readonly Dictionary<string, SimVolume> _staged = [];
    private readonly HashSet<string> _installed = [];

    public BackupWorld(int seed, Action<SimHost, SwarmTask> started)
    {
        Cluster = new SimCluster(seed);
        Cluster.KeepHistory(1);
        Hosts = [new(Cluster, "h1", FeatureLevel.Current, started), new(Cluster, "h2", FeatureLevel.Current, started)];
        Hosts.ForEach(host => host.Join());
        Control = new(Cluster.Store) { NewId = () => Cluster.NewId("s"), Admission = (_, _, _) => MayDie() };
    }

    public SimCluster Cluster { get; }

    public List<SimHost> Hosts { get; }

    public ControlApi Control { get; }

    public StoreView View => Cluster.View;

    /// <summary>How many steps pass before the next death. A negative number means none.</summary>
    public int StepsToLive { get; set; } = -1;

    /// <summary>A volume whose node refuses to install it.</summary>
    public string? RefusedVolume { get; set; }

    /// <summary>A volume whose node installs it, and whose answer is lost.</summary>
    public string? UnansweredVolume { get; set; }

    /// <summary>The running standalone containers, as a node lists them.</summary>
    public JsonArray Containers { get; } = [];

    public SimDisk DiskOf(string nodeId) => Hosts.Single(host => host.Node!.Id == nodeId).Disk;

    public T Write<T>(Func<StoreTransaction, T> change) => StoreCommand.RunAsync(Control, change, default).GetAwaiter().GetResult();

    public StagedVolume Stage(RestoredVolume volume, ImmutableList<int> writes)
    {
        var id = Cluster.NewId("c");
        _staged[id] = new(writes);
        return new(volume.Name, volume.Node!.Id, id);
    }

    public Task<JsonNode?> AskAsync(string nodeId, string method, string target, JsonNode? body, CancellationToken token, ReachLevel? reach = null)
    {
        MayDie();
        if (target.Split('/', '?', '=') is [.., var name, "install", "id", var id] && !_installed.Contains(id))
        {
            if (name == RefusedVolume || DiskOf(nodeId).IsMounted(name))
            {
                throw new ApiException(409, $"volume {name} is in use");
            }

            DiskOf(nodeId).Install(name, _staged[id]);
            _installed.Add(id);
        }

        MayDie();
        return target.Contains($"/{UnansweredVolume}/install", StringComparison.Ordinal)
            ? throw new ApiException(504, "the node did not answer")
            : Task.FromResult<JsonNode?>(target == "/containers/json" ? Containers : null);
    }

    public void Pass(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            Hosts.ForEach(host => host.Act());
            RestoreRecord.All(View).Where(record => record.IsOpen).ToList().ForEach(Attempt);
            Cluster.Advance(TimeSpan.FromSeconds(1));
        }
    }

    public void PassUntil(Func<bool> holds, string what)
    {
        for (var second = 0; !holds(); second++, Pass(1))
        {
            Require(second < 60, $"a minute has passed, and not: {what}");
        }
    }

    public static void Require(bool holds, string failure)
    {
        if (!holds)
        {
            throw new InvalidOperationException(failure);
        }
    }

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();

    private void Attempt(RestoreRecord record)
    {
        try
        {
            new RestoreFinisher(Cluster.Store, AskAsync, record) { Control = Control }.TryAsync(default).GetAwaiter().GetResult();
        }
        catch (SimulatedDeathException)
        {
            Cluster.Elect();
        }
    }

    private void MayDie()
    {
        if (StepsToLive-- == 0)
        {
            throw new SimulatedDeathException();
        }
    }
}
