using SwarmNet.EngineApi;
using SwarmNet.Features.Dependencies;
using SwarmNet.Features.Deployments;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Protocol;
using static SwarmNet.Features.Tests.Backups.BackupWorld;
using static SwarmNet.Features.Tests.Backups.RivalProjects;

namespace SwarmNet.Features.Tests.Backups;

/// <summary>
/// One random life of two projects and a staging copy, on the leader's real code. All ask for one container name and one address, and each
/// project moves its port between its services. The oracle knows the owners from the order of the commands alone.
/// </summary>
internal sealed class OwnerHistory : IAsyncDisposable
{
    private const int Steps = 10;
    private const string Copy = "staging";

    private readonly BackupWorld _world;
    private readonly RivalProjects _projects;
    private readonly Random _random;
    private readonly List<(SimArchive Archive, bool HadName)> _backups = [];

    // The services by which a project owns the address.
    private readonly HashSet<string> _addressClaims = [];
    private string? _nameOwner;
    private string _stack = "shop";
    private bool _hasCopy;

    // Whether the step takes the name if that is free. Null if the manual promises neither.
    private bool? _takesName;

    public OwnerHistory(int seed)
    {
        (_world, _random) = (new(seed, (_, _) => { }), new(seed));
        _projects = new(_world);
    }

    public List<string> Log { get; } = [];

    private StackState State => new(_world.View, _stack);

    private string? AddressOwner => _addressClaims.Select(id => StackOf(_world.View.Services.Get(id)!)).FirstOrDefault();

    public void Play()
    {
        Action[] steps = [Up, Up, Up, Stop, Start, Down, BackUp, BackUp, Restore, Restore, MakeCopy, RollBack, Elect];
        Take("shop", Up);
        Take("shop", BackUp);
        for (var i = 0; i < Steps; i++)
        {
            var step = Pick(steps);
            Take(step == MakeCopy ? Copy : Pick<string>(["shop", "blog", _hasCopy ? Copy : "blog"]), step);
        }
    }

    public string Dump() => _world.Cluster.Dump();

    public ValueTask DisposeAsync() => _world.DisposeAsync();

    private static string StackOf(Service service) => StackState.NameOf(service.Spec)!;

    private static bool AsksForName(Service service) => KnownLabels.ContainerName.TextIn(service.Spec.Annotations.Labels) == Name;

    private static bool AsksForAddress(Service service) => KnownLabels.FixedAddress.TextIn(service.Spec.Task.Container.Labels) == Address;

    private static List<string> PortHolders(IEnumerable<ServiceSpec> specs) =>
        [.. specs.Where(spec => spec.Endpoint?.Ports.Count > 0).Select(spec => spec.Annotations.Name)];

    private static string Describe(ServiceSpec spec) => spec.Annotations.Name + (AsksForName(new() { Spec = spec }) ? "+name" : "")
        + (AsksForAddress(new() { Spec = spec }) ? "+address" : "") + (spec.Endpoint?.Ports.Count > 0 ? "+port" : "");

    private T Pick<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];

    private void Take(string stack, Action step)
    {
        (_stack, _takesName) = (stack, false);
        Log.Add($"{step.Method.Name} {stack}");
        var (before, mayClaim) = (State, stack != Copy && (AddressOwner ?? stack) == stack);
        step();
        _projects.Settle();

        _addressClaims.RemoveWhere(id => _world.View.Services.Get(id) is not { } service || !AsksForAddress(service));
        var revised = State.Services.Where(service => !service.Spec.Equals(before.View.Services.Get(service.Id)?.Spec));
        _addressClaims.UnionWith(revised.Where(service => mayClaim && AsksForAddress(service)).Select(service => service.Id));
        CheckAddress(before);

        var asks = State.Services.Exists(AsksForName);
        if (_nameOwner == stack && !asks)
        {
            _nameOwner = null;
        }
        else if (_nameOwner is null && asks && stack != Copy && (_takesName ?? _projects.Resolve() != "404"))
        {
            _nameOwner = stack;
        }

        CheckName();
        Require(State.Services.TrueForAll(service => service.Endpoint.Ports.Count == (service.Spec.Endpoint?.Ports.Count ?? 0)), "no port");
    }

    /// <summary>A service that no longer names the address keeps it as any other, until its next task after a stack has named it.</summary>
    private void CheckAddress(StackState before)
    {
        var (earlier, holder) = (TaskWithAddress(before.View), TaskWithAddress(_world.View));
        var name = holder?.ServiceAnnotations.Name;
        if (holder is not null && holder.Id != earlier?.Id && AddressOwner is { } owner)
        {
            Require(StackOf(_world.View.Services.Get(holder.ServiceId)!) == owner, $"{name} has taken the address of {owner}");
        }

        var wasAttainable = earlier is null || (AsksForAddress(new() { Spec = new() { Task = earlier.Spec } })
            && before.Services.Exists(service => service.Id == earlier.ServiceId));
        if (State.Services.FindAll(service => AsksForAddress(service) && !service.IsStopped()) is [var only] && wasAttainable
            && _addressClaims.Contains(only.Id) && before.View.Tasks.Get(_world.Cluster.Running(only.Id).Single().Id) is null)
        {
            Require(name == only.Spec.Annotations.Name, $"{only.Spec.Annotations.Name} has started without its address");
        }
    }

    private void CheckName()
    {
        var askers = _world.View.Services.All.Where(AsksForName).ToList();
        var own = askers.FindAll(service => StackOf(service) == _nameOwner);
        own = own.TrueForAll(StopMarks.IsLeftOut) ? own : own.FindAll(service => !StopMarks.IsLeftOut(service));
        var hasRunningRival = askers.Exists(one => StackOf(one) != Copy && StackOf(one) != _nameOwner && !one.IsStopped());
        var expected = own switch
        {
            [] => "404",
            [var only] when !only.IsStopped() || !hasRunningRival => only.Spec.Annotations.Name,
            _ => "400",
        };
        Require(_projects.Resolve() == expected, $"the name leads to {_projects.Resolve()}, and not to {expected}");
    }

    private void Up()
    {
        var (db, port) = (Pick(["db", "db", "store"]), _stack == "shop" ? 8080u : 8081u);
        List<ServiceSpec> specs = [_projects.Spec(_stack, db)];
        if (_random.Next(4) > 0)
        {
            specs.Add(_projects.Spec(_stack, "proxy"));
        }

        if (_stack != "blog" || _random.Next(5) > 0)
        {
            WithName(specs[0]);
        }

        if (_random.Next(5) > 0)
        {
            WithAddress(Pick(specs));
        }

        Pick(specs).Endpoint = _stack == Copy ? null : new() { Ports = { new PortConfig { PublishedPort = port, TargetPort = 80 } } };
        Log.Add($"    {string.Join(' ', specs.Select(Describe))}");
        _projects.Up(specs);
        _takesName = true;
    }

    private void Stop() => State.Services.ForEach(service => _projects.SetStopped(service.Spec.Annotations.Name, true));

    private void Start() => State.Services.Where(service => !StopMarks.IsLeftOut(service)).ToList()
        .ForEach(service => _projects.SetStopped(service.Spec.Annotations.Name, false));

    private void Down() => _projects.Down(_stack);

    private void Elect() => _world.Cluster.Elect();

    private void BackUp() => _backups.Add((new BackupClient(_world, _stack).BackUp(stops: false), _nameOwner == _stack));

    private void Restore()
    {
        if (_backups.FindAll(backup => backup.Archive.Stack.Name == _stack) is not { Count: > 0 } own)
        {
            return;
        }

        var (archive, hadName) = Pick(own);
        Log.Add($"    of backup {own.IndexOf((archive, hadName))}");
        _takesName = hadName && !State.Services.Exists(AsksForName);
        _projects.Restore(_stack, archive);
        var (wanted, now) = (PortHolders(archive.Stack.Services), PortHolders(State.Services.Select(service => service.Spec)));
        Require(wanted.Count == 0 || wanted.SequenceEqual(now), "the port has not returned");
    }

    private void MakeCopy()
    {
        _projects.Restore(Copy, Pick(_backups.FindAll(backup => backup.Archive.Stack.Name == "shop")).Archive);
        _hasCopy = true;
    }

    private void RollBack()
    {
        _takesName = State.Services.Exists(AsksForName) ? false : null;
        try
        {
            _projects.Deployer.RollBackAsync(_stack, new(0, Prunes: true), _projects.Turn, default).GetAwaiter().GetResult();
        }
        catch (ApiException refusal) when (!refusal.Message.Contains("port", StringComparison.Ordinal))
        {
            Log.Add($"    refused: {refusal.Message}");
        }
    }
}
