using System.Formats.Tar;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Cli.Commands.Projects;
using SwarmNet.Cli.Specs;
using SwarmNet.EngineApi;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Features;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Linux;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using Outcome = SwarmNet.Protocol.DeploymentRecord.Types.Outcome;

namespace SwarmNet.Cli.Tests.Projects;

/// <summary>
/// The stack "shop" on one node. The store, the records, the file sets and the merges are the real ones. A task is only the
/// specification that it was started with.
/// </summary>
internal sealed class SimSwarm : IProjectSwarm, IDisposable
{
    private readonly ClusterStore _store = new(TimeProvider.System);
    private readonly FileSetStore _files;
    private readonly string _volumes;
    private readonly Dictionary<string, (string Id, ServiceSpec Spec)> _tasks = [];
    private int _setAside;

    public SimSwarm(string folder)
    {
        _store.Start(new LocalProposer(_store, 0));
        _files = new(Path.Join(folder, "files"), TimeProvider.System);
        _volumes = Directory.CreateDirectory(Path.Join(folder, "volumes")).FullName;
    }

    public string Stack => "shop";

    public StackState State => new(_store.View, Stack);

    public long Basis => (long)(State.Latest?.Number ?? 0);

    public ProjectRecord Record { get; private set; } = new();

    public IReadOnlySet<string> Running { get; private set; } = new HashSet<string>();

    public IReadOnlyDictionary<string, bool> Volumes { get; private set; } = new Dictionary<string, bool>();

    /// <summary>The services whose task is missing or of another version. A migration comes first.</summary>
    public List<Service> Outdated => [.. State.Services.OrderBy(service => service.JobStatus is null).ThenBy(NameOf, StringComparer.Ordinal)
        .Where(service => !_tasks.TryGetValue(NameOf(service), out var task) || task.Id != service.Id || !task.Spec.Task.Equals(service.Spec.Task))];

    public string VolumesFolder => _volumes;

    public List<string> InterruptedVolumes => [.. FileNodes.List(_volumes).Where(name =>
    {
        using var place = new PlaceFolder(Path.Join(_volumes, name));
        return place.IsInterrupted;
    })];

    private Deployer Deployer => new(_store, "test", admission: null);

    private static DeploymentTurn Turn => new(TurnWait.Nothing, 0, DateTimeOffset.UnixEpoch);

    public static string NameOf(Service service) => service.Spec.Annotations.Name;

    public VolumeComparison Compare(string volume, FileManifest? manifest)
    {
        using var place = new PlaceFolder(Path.Join(_volumes, volume), isPlain: !IsOfPath(volume));
        return manifest is null ? PlaceReport.Describe(place) : PlaceReport.Compare(place, manifest);
    }

    public FileManifest? ManifestOf(FileSet files) => Has(files) ? _files.ManifestOf(files) : null;

    public bool Has(FileSet files) => _files.Has(files);

    public ProjectPlan NewPlan(ProjectChoices choices)
    {
        Record = ProjectRecords.Current(State) ?? new();
        Running = State.Services.Select(NameOf).ToHashSet();
        Volumes = FileNodes.List(_volumes).ToDictionary(name => name, _ => true);
        return new(this, choices with { ListsAll = true });
    }

    public void Send(ProjectPlan plan)
    {
        foreach (var version in plan.Versions.Where(version => version.Manifest is not null && !Has(FileSet.Of(Stack, version.Record))))
        {
            using var archive = new MemoryStream();
            version.Write(archive);
            ReadOnlyMemory<byte>[] chunks = [archive.ToArray()];
            _files.AddAsync(FileSet.Of(Stack, version.Record), version.Basis, chunks.ToAsyncEnumerable(), default).GetAwaiter().GetResult();
        }
    }

    public void Upload(Place place)
    {
        using var archive = new MemoryStream();
        DataUpload.Pack(new(place.Volume, "", place.Root) { Place = place }, archive);
        archive.Position = 0;
        TarFile.ExtractToDirectory(archive, Directory.CreateDirectory(Path.Join(_volumes, place.Volume)).FullName, overwriteFiles: false);
    }

    public DeploymentResult Deploy(ProjectPlan plan, ProjectRecord record, List<ServiceSpec> specs)
    {
        var services = specs.ConvertAll(spec => State.Find(spec.Annotations.Name) is { } stored
            ? new ServiceOrder(NameOf(stored), stored.Meta.Version.Index, stored.Spec.Task.Equals(spec.Task) ? null : spec)
            : new(spec.Annotations.Name, 0, spec));
        var orphans = plan.Choices.Prunes ? Running.Except(plan.Choices.Declared).ToList() : [];
        var order = new DeploymentOrder(services, orphans) { Project = record, Basis = (ulong?)Basis, Recreated = Carry(plan) };
        return Deployer.DeployAsync(Stack, order, Turn, default).GetAwaiter().GetResult();
    }

    public DeploymentResult RollBack(ProjectPlan plan, StackRollback rollback) =>
        Deployer.RollBackAsync(Stack, rollback with { Recreated = Carry(plan) }, Turn, default).GetAwaiter().GetResult();

    /// <summary>Starts a task as its node does.</summary>
    public void Start(Service service, Action<string>? beforeStep = null)
    {
        Stop(service);
        Merge(service.Spec, NameOf(service), beforeStep);
        _tasks[NameOf(service)] = (service.Id, service.Spec);
    }

    public void Stop(Service service) => _tasks.Remove(NameOf(service));

    /// <summary>Prepares the volumes of a task.</summary>
    public void Merge(ServiceSpec spec, string user, Action<string>? beforeStep = null)
    {
        var sets = FileSetLabel.Of(spec.Annotations, spec.Task.Container);
        Assert.That(sets.Values.All(Has), "a node has the task's files");
        foreach (var mount in spec.Task.Container.Mounts)
        {
            using var place = new PlaceFolder(Directory.CreateDirectory(Path.Join(_volumes, mount.Source)).FullName);
            if (sets.GetValueOrDefault(mount.Source) is { } files
                && new PlaceUpdate(place, mount.Source, user, files, NullLogger.Instance) { BeforeStep = beforeStep } is var update
                && update.IsDue())
            {
                update.Run(_files);
            }
        }
    }

    /// <summary>Returns the volumes that were set aside, each with the texts of its files.</summary>
    public Dictionary<string, List<string>> SetAside(VolumeSelection selection, List<string> leaving)
    {
        var chosen = FileNodes.List(_volumes).Where(name => selection.Declares(name) && SetAsideRules.StayingUser(_store.View, name, leaving) is null)
            .ToDictionary(name => name, name => SimCheckout.Read(Path.Join(_volumes, name)).Values.ToList());
        chosen.Keys.ToList().ForEach(name => Directory.Move(Path.Join(_volumes, name), Path.Join(_volumes, $"aside-{_setAside++}")));
        return chosen;
    }

    /// <summary>The version of the service's task; null if it has none.</summary>
    public ServiceSpec? TaskOf(Service service) => _tasks.GetValueOrDefault(NameOf(service)) is var task && task.Id == service.Id ? task.Spec : null;

    /// <summary>What the leader does with an update that has failed.</summary>
    public Service Undo(Service service, ServiceSpec earlier)
    {
        Write(transaction => transaction.Update(new Service(service) { Spec = earlier }));
        return State.Find(NameOf(service))!;
    }

    public void Conclude(Outcome outcome) => Write(transaction => DeploymentRecords.Put(
        transaction, new(State.Latest) { Outcome = outcome, HasMigrated = outcome == Outcome.Succeeded }));

    public void Confirm() => Deployer.ConfirmAsync(Stack, State.Latest!.Number, default).GetAwaiter().GetResult();

    public void Down(IEnumerable<string> names) => Write(transaction =>
    {
        State.Services.IntersectBy(names, NameOf).ToList().ForEach(transaction.Remove);
        var stack = new StackState(transaction.View, Stack);
        if (stack is { Services.Count: 0, Latest.Outcome: not Outcome.Removed })
        {
            stack.Records[..^1].ForEach(record => DeploymentRecords.Remove(transaction, record));
            DeploymentRecords.Put(transaction, DeploymentHistory.Removed(stack, transaction));
        }
    });

    /// <summary>Removes the file sets that no service and no record names.</summary>
    public void Collect()
    {
        var needed = DeploymentRecords.KeptSpecs(_store.View).Concat(State.Services.SelectMany(one => new[] { one.Spec, TaskOf(one) ?? one.Spec }))
            .SelectMany(spec => FileSetLabel.Of(spec.Annotations, spec.Task.Container).Values)
            .Concat(DeploymentRecords.KeptFiles(_store.View)).Select(files => files.Id);
        foreach (var id in _files.Ids().Except(needed))
        {
            FileTree.Remove(Path.GetFullPath($"../files/{id[FileSet.IdPrefix.Length..]}", _volumes));
        }
    }

    /// <summary>The folder or file behind the mount whose target begins with a text; null if there is none.</summary>
    public string? Locate(ServiceSpec spec, string target) =>
        ServiceStorages.Of(spec, isJob: false).Mounts.FirstOrDefault(mount => mount.Target.StartsWith(target, StringComparison.Ordinal)) switch
        {
            null => null,
            { Kind: ServiceStorage.Types.Mount.Types.Kind.Files } mount => _files.ContentOf(FileSet.Parse(Stack, mount.Source)!),
            var mount => Path.Join(_volumes, mount.Source, mount.Subpath),
        };

    public void Dispose() => _store.DisposeAsync().AsTask().GetAwaiter().GetResult();

    private bool IsOfPath(string volume) => ProjectVolumeNames.PathOf(Stack, volume) is not null;

    private void Write(Action<StoreTransaction> change) => _store.UpdateAsync(change, default).GetAwaiter().GetResult();

    private List<string> Carry(ProjectPlan plan)
    {
        foreach (var (from, to, _) in plan.Carries)
        {
            var target = Path.Join(_volumes, to);
            if (Directory.Exists(target))
            {
                Directory.Move(target, Path.Join(_volumes, $"aside-{_setAside++}"));
            }

            SimCheckout.CopyTree(Path.Join(_volumes, from), target);
            if (IsOfPath(from) != IsOfPath(to))
            {
                (IsOfPath(to) ? PlaceLayout.Wrap : (Action<string>)PlaceLayout.Unwrap)(target);
            }
        }

        SetAside(new(Stack) { Services = plan.Renewed }, plan.Renewed);
        return [.. plan.Carries.SelectMany(carry => carry.Users).Union(plan.Renewed)];
    }
}
