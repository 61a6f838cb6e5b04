using System.Security.Cryptography;
using System.Threading.Channels;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.Linux;

namespace SwarmNet.Features.Builds;

/// <summary>The builds of a node: how many run, what each holds meanwhile, and their cache.</summary>
internal sealed class ImageBuilder
{
    public const int MaxBuilds = 4;

    private static readonly TimeSpan s_timeLimit = TimeSpan.FromHours(6);

    private readonly IContainerEngine? _containers;
    private readonly TimeProvider _time;
    private readonly ImagePuller _puller;
    private readonly IContainerNetworks _networks;
    private readonly string _work;
    private readonly string _cgroupParent;
    private readonly BuildCache _cache;

    // A build holds one slot. Whatever changes the cache as a whole holds all of them.
    private readonly Channel<bool> _slots = Channel.CreateBounded<bool>(MaxBuilds);

    // A killed buildah leaves its working containers in the cache.
    private volatile bool _hasLeftovers;

    // The recovery at the start, and then the upkeep of the cache after each build. No client waits for the latter.
    private volatile Task _upkeep;
    private int _running;

    /// <summary>Starts to remove what the builds of an earlier daemon left behind.</summary>
    public ImageBuilder(
        ImagePuller puller, IContainerNetworks networks, IContainerEngine? containers, string stateFolder, string cgroupParent,
        TimeProvider time)
    {
        (_containers, _time) = (containers, time);
        (_puller, _networks, _cgroupParent) = (puller, networks, cgroupParent.Trim('/'));
        _work = Path.GetFullPath($"{stateFolder}/build/work");
        _cache = new BuildCache(Path.GetFullPath($"{stateFolder}/build/cache"));
        var left = StoredPath.IsFolder(_work) ? Directory.GetDirectories(_work) : [];
        var isUnsafe = StoredPath.IsFolder(CacheFolder) && !_cache.IsSynced;
        _upkeep = Task.WhenAll(
            [.. left.Select(folder => ReleaseAsync(Path.GetFileName(folder))), isUnsafe ? DropCacheAsync() : Task.CompletedTask]);
    }

    /// <summary>Missing while the cache is empty. Its time of last change is the start of the last build.</summary>
    public string CacheFolder => _cache.Folder;

    public bool IsBuilding => Volatile.Read(ref _running) > 0;

    /// <summary>Completes when the cache has been looked after since the last build.</summary>
    public Task Upkeep => _upkeep;

    /// <summary>Builds and tags an image, and returns its ID.</summary>
    /// <param name="request">What to build.</param>
    /// <param name="context">A tar archive, which is read synchronously.</param>
    /// <param name="output">Gets the progress.</param>
    /// <param name="cancellationToken">Stops the build with all its processes.</param>
    public async Task<string> BuildAsync(
        NodeBuildRequest request, Stream context, Func<string, Task> output, CancellationToken cancellationToken)
    {
        request.Tags.ToList().ForEach(tag => ImageStore.ParseTag(tag));
        var version = await BuildahVersion.ReadAsync(cancellationToken);
        await _upkeep.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _slots.Writer.WriteAsync(true, cancellationToken);
        Interlocked.Increment(ref _running);
        var id = NewId();
        using var deadline = new CancellationTokenSource(s_timeLimit, _time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        try
        {
            var folder = NewFolder(id);
            using var job = new BuildJob(request, _puller, _cache, folder, output);
            var plan = await job.PlanAsync(context, version, ending.Token);
            if (await job.FindAsync(plan) is not { } image)
            {
                _cache.Open(folder);
                image = await job.BuildAsync(plan, await JoinAsync(id, request.Network, ending.Token), CgroupOf(id), ending.Token);
            }

            foreach (var tag in request.Tags)
            {
                await _puller.Store.TagAsync(image, tag, CancellationToken.None);
            }

            return image;
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            throw new ApiException(
                500, $"the build was stopped after {s_timeLimit.TotalHours} hours: look for a step that waits for input");
        }
        finally
        {
            if (ending.IsCancellationRequested)
            {
                _hasLeftovers = true;
            }

            await ReleaseAsync(id).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _slots.Reader.TryRead(out _);
            Interlocked.Decrement(ref _running);
            _upkeep = WhileIdleAsync(() => Task.Run(TidyAsync, CancellationToken.None));
        }
    }

    /// <summary>Empties the cache; false if a build is using it.</summary>
    public async Task<bool> PruneAsync()
    {
        await _upkeep.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await WhileIdleAsync(DropCacheAsync);
    }

    /// <summary>Whether the node has the layer, so that an archive for <c>load</c> may leave it out.</summary>
    public bool HasLayer(string diffId) => ImageReference.IsDigest(diffId) && _puller.Store.Layers.Contains(diffId);

    /// <summary>Lets the node remove an image once a later build has taken its tag and no rollback needs it.</summary>
    public Task MarkDeploymentBuildAsync(string image, CancellationToken cancellationToken) =>
        _puller.Store.MarkDeploymentBuildAsync(image, cancellationToken);

    private static string NewId() => RandomNumberGenerator.GetHexString(64, lowercase: true);

    private async Task<Sandbox> JoinAsync(string id, string network, CancellationToken cancellationToken)
    {
        var config = new ContainerConfig { Name = $"build-{id[..12]}", Host = new() { NetworkMode = network } };
        var build = new ContainerRecord { Id = id, Config = config, State = ContainerState.Created };
        if (network.Split(':', 2) is not ["container", var name])
        {
            return await _networks.JoinAsync(build, cancellationToken);
        }

        var all = _containers?.List() ?? [];
        var other = all.FirstOrDefault(one => one.Name == name)
            ?? (all.Where(one => one.Id.StartsWith(name, StringComparison.Ordinal)).ToList() is [var only] && name.Length > 0 ? only : null)
            ?? throw new ApiException(404, $"No such container: {name}");
        if (!other.IsRunning)
        {
            throw new ApiException(409, $"cannot join network of a non running container: {other.Id}");
        }

        await _networks.ShareAsync(other.Id, build, cancellationToken);
        var resolver = Path.Combine(Path.GetDirectoryName(other.ChangesFolder)!, "resolv.conf");
        return new Sandbox(other.NetworkNamespace, [], await File.ReadAllTextAsync(resolver, cancellationToken));
    }

    private string CgroupOf(string id) => $"/{_cgroupParent}/build-{id}";

    private string NewFolder(string id)
    {
        Directory.CreateDirectory(_work, LayerStore.OwnerOnly);
        return Directory.CreateDirectory(Path.Combine(_work, id)).FullName;
    }

    /// <summary>The folder goes last, so that the next daemon tries again after a failure.</summary>
    private async Task ReleaseAsync(string id)
    {
        await _networks.LeaveAsync(id, CancellationToken.None);
        Cgroups.Remove(CgroupOf(id));
        await Task.Run(() => FileTree.Remove(Path.Combine(_work, id)));
    }

    /// <summary>The cache is renamed first: half of it would break later builds.</summary>
    private async Task DropCacheAsync()
    {
        var id = NewId();
        _cache.Results.Clear();
        Directory.Move(CacheFolder, Path.Combine(NewFolder(id), "cache"));
        await ReleaseAsync(id);
    }

    private async Task TidyAsync()
    {
        if (_cache.IsSynced)
        {
            return;
        }

        if (_cache.IsTooLarge)
        {
            await DropCacheAsync();
            return;
        }

        if (_hasLeftovers)
        {
            var id = NewId();
            _hasLeftovers = await new Buildah(CacheFolder, NewFolder(id)).TryRunAsync(["rm", "--all"], null, default) is not null;
            await ReleaseAsync(id);
        }

        _cache.Sync();
    }

    private async Task<bool> WhileIdleAsync(Func<Task> work)
    {
        var held = 0;
        try
        {
            while (held < MaxBuilds && _slots.Writer.TryWrite(true))
            {
                held++;
            }

            if (held < MaxBuilds || !StoredPath.IsFolder(CacheFolder))
            {
                return false;
            }

            await work();
            return true;
        }
        finally
        {
            for (; held > 0; held--)
            {
                _slots.Reader.TryRead(out _);
            }
        }
    }
}
