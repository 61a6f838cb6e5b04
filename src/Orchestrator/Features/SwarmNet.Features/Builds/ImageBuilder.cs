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

    private const int MinFreePercent = 10;

    // A cache without this file is from a release that let labels of one build into the steps that the next one reused.
    private const string CacheMark = "keyed";

    private static readonly TimeSpan s_timeLimit = TimeSpan.FromHours(6);

    private readonly IContainerEngine? _containers;
    private readonly TimeProvider _time;
    private readonly ImagePuller _puller;
    private readonly IContainerNetworks _networks;
    private readonly string _work;
    private readonly string _cgroupParent;
    private readonly Task _recovered;

    // A build holds one slot. Whatever changes the cache as a whole holds all of them.
    private readonly Channel<bool> _slots = Channel.CreateBounded<bool>(MaxBuilds);

    // A killed buildah leaves its working containers in the cache.
    private volatile bool _hasLeftovers;

    /// <summary>Starts to remove what the builds of an earlier daemon left behind.</summary>
    public ImageBuilder(
        ImagePuller puller, IContainerNetworks networks, IContainerEngine? containers, string stateFolder, string cgroupParent,
        TimeProvider time)
    {
        (_containers, _time) = (containers, time);
        (_puller, _networks, _cgroupParent) = (puller, networks, cgroupParent.Trim('/'));
        (_work, CacheFolder) = (Path.GetFullPath($"{stateFolder}/build/work"), Path.GetFullPath($"{stateFolder}/build/cache"));
        var left = Directory.Exists(_work) ? Directory.GetDirectories(_work) : [];
        _hasLeftovers = left.Length > 0;
        var isOutdated = Directory.Exists(CacheFolder) && !File.Exists(Path.Combine(CacheFolder, CacheMark));
        _recovered = Task.WhenAll(
            [.. left.Select(folder => ReleaseAsync(Path.GetFileName(folder))), isOutdated ? DropCacheAsync() : Task.CompletedTask]);
    }

    /// <summary>Missing while the cache is empty. Its time of last change is the start of the last build.</summary>
    public string CacheFolder { get; }

    public bool IsBuilding => _slots.Reader.Count > 0;

    /// <summary>Builds and tags an image, and returns its ID.</summary>
    /// <param name="request">What to build.</param>
    /// <param name="context">A tar archive, which is read synchronously.</param>
    /// <param name="output">Gets the progress.</param>
    /// <param name="cancellationToken">Stops the build with all its processes.</param>
    public async Task<string> BuildAsync(
        BuildRequest request, Stream context, Func<string, Task> output, CancellationToken cancellationToken)
    {
        request.Tags.ToList().ForEach(tag => ImageStore.ParseTag(tag));
        Buildah.Find();
        await _recovered.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _slots.Writer.WriteAsync(true, cancellationToken);
        var id = NewId();
        using var deadline = new CancellationTokenSource(s_timeLimit, _time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        try
        {
            var folder = NewFolder(id);
            Directory.CreateDirectory(CacheFolder, LayerStore.OwnerOnly).LastWriteTimeUtc = DateTime.UtcNow;
            await File.AppendAllTextAsync(Path.Combine(CacheFolder, CacheMark), "", ending.Token);
            var job = new BuildJob(request, _puller, new Buildah(CacheFolder, folder), folder, output);
            await job.PrepareAsync(context, ending.Token);
            var image = await job.BuildAsync(await JoinAsync(id, request.Network, ending.Token), CgroupOf(id), ending.Token);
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
            await ((Task)WhileIdleAsync(TidyAsync)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Empties the cache; false if a build is using it.</summary>
    public Task<bool> PruneAsync() => WhileIdleAsync(DropCacheAsync);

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
        Directory.Move(CacheFolder, Path.Combine(NewFolder(id), "cache"));
        await ReleaseAsync(id);
    }

    private async Task TidyAsync()
    {
        var disk = new DriveInfo(CacheFolder);
        if (disk.AvailableFreeSpace < disk.TotalSize / 100 * MinFreePercent)
        {
            await DropCacheAsync();
        }
        else if (_hasLeftovers)
        {
            var id = NewId();
            _hasLeftovers = await new Buildah(CacheFolder, NewFolder(id)).TryRunAsync(["rm", "--all"], null, default) is not null;
            await ReleaseAsync(id);
        }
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

            if (held < MaxBuilds || !Directory.Exists(CacheFolder))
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
