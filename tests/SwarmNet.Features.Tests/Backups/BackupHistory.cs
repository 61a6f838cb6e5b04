using System.Collections.Immutable;
using Google.Protobuf;
using SwarmNet.EngineApi;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.StackBackups;
using SwarmNet.Features.Tests.Volumes.Simulation;
using SwarmNet.Features.Volumes;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using static SwarmNet.Features.Tests.Backups.BackupWorld;

namespace SwarmNet.Features.Tests.Backups;

/// <summary>One random life of two projects, on the leader's real code. Each task must start on the data that its owner expects.</summary>
internal sealed class BackupHistory : IAsyncDisposable
{
    private const int Steps = 12;

    private static readonly string[] s_servers = ["db", "web", "cache"];

    private readonly BackupWorld _world;
    private readonly Random _random;
    private readonly OwnedProject[] _projects = [new("shop"), new("shop_test")];
    private OwnedProject _project;
    private bool _expectsJob;
    private int _counter;

    public BackupHistory(int seed) => (_world, _random, _project) = (new(seed, OnStart), new(seed), _projects[0]);

    public List<string> Log { get; } = [];

    private StackState State => new(_world.View, _project.Name);

    public void Play()
    {
        Action[] steps = [Up, Write, Write, Seed, Run, Stop, DownOne, DownAll, Prune, BackUp, BackUp, Restore, Restore, Restore];
        Array.ForEach(_projects, project => Take(project, Up));
        for (var step = 0; step < Steps; step++)
        {
            Take(_projects[_random.Next(5) / 4], Pick(steps));
        }

        Array.ForEach(_projects, project => Take(project, Up));
        Require(!_world.View.Secrets.WithIdPrefix(DeploymentRecords.PendingPrefix).Any(), "the secrets of a restore are left");
    }

    public string Dump() => $"{_world.Cluster.Dump()}\n{string.Join('\n', _world.View.Nodes.All.Select(node => node.Volumes))}";

    public ValueTask DisposeAsync() => _world.DisposeAsync();

    private static string NameOf(Service service) => service.Spec.Annotations.Name;

    private T Pick<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];

    private void Take(OwnedProject project, Action step)
    {
        _project = project;
        Log.Add($"{step.Method.Name} {project.Name}");
        step();
        _world.PassUntil(IsAtRest, "exactly what the owners have not stopped runs");
        (_world.StepsToLive, _expectsJob) = (-1, false);
        foreach (var (volume, writes) in _projects.SelectMany(one => one.Volumes))
        {
            var copies = _world.Hosts.Where(host => host.Disk.Has(volume)).Select(host => host.Disk.Volumes[volume].Writes).ToList();
            Require(copies is [var only] && only.SequenceEqual(writes), $"volume {volume} is not as its owner expects");
        }
    }

    private bool IsAtRest()
    {
        var index = _world.View.Index;
        _world.Pass(1);
        var tasks = _world.View.Tasks.All.Where(task => !task.IsFinished()).ToList();
        var wanted = _projects.SelectMany(project => project.Running).Order();
        return index == _world.View.Index && _world.Hosts.TrueForAll(host => host.IsIdle)
            && StackPause.Of(_world.View, _project.Name) is null && RestoreRecord.Open(_world.View, _project.Name) is null
            && tasks.TrueForAll(task => task.Status.State == TaskState.Running)
            && tasks.Select(task => task.ServiceAnnotations.Name).Order().SequenceEqual(wanted);
    }

    private void OnStart(SimHost host, SwarmTask task)
    {
        var name = task.ServiceAnnotations.Name;
        Require(task.ServiceAnnotations.Labels[StoreView.StackLabel] == _project.Name, $"{name} of the other project has restarted");
        Require(task.JobIteration is null || _expectsJob, $"{name} has run again");
        foreach (var secret in task.Spec.Container.Secrets)
        {
            Require(_world.View.Secrets.Get(secret.SecretId)!.Spec.Data.ToStringUtf8() == _project.Password, $"{name} has a wrong secret");
        }

        foreach (var volume in VolumeUse.Of(task).Select(use => use.Name))
        {
            _project.Volumes.TryAdd(volume, []);
            Require(host.Disk.Volumes[volume].Writes.SequenceEqual(_project.Volumes[volume]), $"{name} starts on other data in {volume}");
            Append(host, volume);
        }
    }

    private void Append(SimHost host, string volume) => host.Disk.Volumes[volume] =
        host.Disk.Volumes[volume] with { Writes = _project.Volumes[volume] = _project.Volumes[volume].Add(++_counter) };

    private void Write() =>
        _world.Hosts.ForEach(host => _project.Volumes.Keys.Where(host.Disk.IsMounted).ToList().ForEach(volume => Append(host, volume)));

    private void Up()
    {
        _project.Password = $"password {++_counter}";
        var annotations = new Annotations { Name = $"{_project.Name}_key", Labels = { [StoreView.StackLabel] = _project.Name } };
        var secret = new SecretSpec { Annotations = annotations, Data = ByteString.CopyFromUtf8(_project.Password) };
        var order = new RestoreOrder(new() { Stack = _project.Name }) { Secrets = [secret] };
        new RestoredObjects(order, _world.Control, () => _world.View).PrepareAsync(default).GetAwaiter().GetResult();
        Deploy([.. s_servers.Select(key => _project.SpecOf(key, _world.View.Secrets.FindByName(annotations.Name)!.Id))]);
        _project.Running = [.. s_servers.Select(key => $"{_project.Name}_{key}")];
    }

    private void Deploy(List<ServiceSpec> specs)
    {
        var services = specs.ConvertAll(spec =>
            new ServiceOrder(spec.Annotations.Name, State.Find(spec.Annotations.Name)?.Meta.Version.Index ?? 0, spec));
        var declared = s_servers.Select(key => new ServiceStorage { Name = $"{_project.Name}_{key}" });
        var order = new DeploymentOrder(services, []) { Project = new() { Services = { declared } } };
        new Deployer(_world.Cluster.Store, "owner", admission: null) { NewId = () => _world.Cluster.NewId("s") }
            .DeployAsync(_project.Name, order, new(TurnWait.Nothing, 0, _world.Cluster.Now), default).GetAwaiter().GetResult();
    }

    private void Seed()
    {
        _expectsJob = true;
        Deploy([_project.SpecOf("seed", "")]);
    }

    private void Run()
    {
        var spec = _project.SpecOf("tool", "");
        spec.Annotations.Labels[KnownLabels.OneOffOf.Name] = spec.Annotations.Name;
        spec.Annotations.Name += $"-run-{++_counter}";
        _expectsJob = true;
        var command = new SimService(_world.Cluster, spec);
        _world.PassUntil(IsAtRest, "the command has ended");
        _world.Cluster.RemoveService(command.Id);
    }

    private void Stop()
    {
        if (State.Find($"{_project.Name}_{Pick(s_servers)}") is { } service && _project.Running.Remove(NameOf(service)))
        {
            SetStopped(service, "true");
        }
    }

    private void SetStopped(Service service, string value)
    {
        var spec = service.Spec.Clone();
        spec.Annotations.Labels[KnownLabels.Stopped.Name] = value;
        _world.Control.UpdateServiceAsync(service.Id, service.Meta.Version.Index, spec, RollbackMode.None, default)
            .GetAwaiter().GetResult();
    }

    private void DownOne() => Down([.. State.Services.Skip(_random.Next(3)).Take(1)]);

    private void DownAll() => Down(State.Services);

    private void Down(List<Service> services)
    {
        services.ForEach(service => _world.Cluster.RemoveService(service.Id));
        _project.Running.ExceptWith(services.Select(NameOf));
    }

    private void Prune() => _world.Hosts.ForEach(host => host.Prune());

    private void BackUp() => Command(stepsAtMost: 25, client =>
    {
        var expected = new Dictionary<string, ImmutableList<int>>(_project.Volumes);
        var archive = client.BackUp(stops: _random.Next(2) == 0);
        Require(archive.Volumes.Keys.Order().SequenceEqual(expected.Keys.Order()), $"it has {string.Join(' ', archive.Volumes.Keys)}");
        Require(expected.All(one => archive.Volumes[one.Key].SequenceEqual(one.Value)), "the archive has other data");
        Require(archive.Stack.Excluded.Contains(_project.HostPath), "the host's path is not named");
        _project.Backups.Add((archive, [.. _project.Running], _project.Password));
    });

    private void Restore()
    {
        if (_project.Backups.Count == 0)
        {
            BackUp();
            return;
        }

        var backup = Pick(_project.Backups);
        var volume = Pick([.. backup.Archive.Volumes.Keys]);
        var only = _random.Next(3) == 0 ? volume : null;
        Log.Add($"    of backup {_project.Backups.IndexOf(backup)} {only}");
        if (!Command(stepsAtMost: 70, client => client.Restore(backup.Archive, only)))
        {
            return;
        }

        backup.Archive.Volumes.Where(one => (only ?? one.Key) == one.Key).ToList().ForEach(one => _project.Volumes[one.Key] = one.Value);
        if (only is null && backup.Archive.Stack.Services.Count > 0)
        {
            _project.Running = [.. backup.Running];
            var hasDatabase = backup.Archive.Stack.Services.Exists(spec => spec.Task.Container.Secrets.Count > 0);
            _project.Password = hasDatabase ? backup.Password : _project.Password;
        }

        if (_random.Next(5) == 0)
        {
            GetStuck(volume);
            if (_random.Next(3) > 0)
            {
                Log.Add("TakeOver");
                new BackupClient(_world, _project.Name).Restore(backup.Archive, only);
            }

            _world.RefusedVolume = null;
        }
    }

    private void GetStuck(string volume)
    {
        _world.RefusedVolume = volume;
        _world.PassUntil(() => RestoreRecord.Open(_world.View, _project.Name)!.Status.State == RestoreState.Stuck, "it is stuck");
        _world.StepsToLive = -1;
        var reasons = new Explainer(_world.View, _world.Cluster.Now).OfSwarm().Reasons;
        Require(reasons.Any(reason => reason.Text.Contains($"cannot finish: volume {volume} is in use")), "why sees no trouble");
        foreach (var service in State.Services.Where(service => VolumeUse.NamesOf(service.Spec).Contains(volume)))
        {
            Assert.Throws<ControlException>(() => SetStopped(service, "false"));
        }

        Assert.Throws<ApiException>(() => Deploy([_project.SpecOf("web", "")]));
    }

    /// <summary>False if the client has died, perhaps together with the leader. A later death is the leader's alone.</summary>
    private bool Command(int stepsAtMost, Action<BackupClient> command)
    {
        _world.StepsToLive = _random.Next(3) == 0 ? -1 : _random.Next(stepsAtMost);
        try
        {
            command(new(_world, _project.Name));
            return true;
        }
        catch (SimulatedDeathException)
        {
            Log.Add("Death");
            if (_random.Next(2) == 0)
            {
                _world.Cluster.Elect();
            }

            return false;
        }
    }
}
