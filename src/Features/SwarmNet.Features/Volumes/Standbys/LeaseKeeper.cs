using System.Threading.Channels;
using Grpc.Core;
using SwarmNet.Agent.Session;
using SwarmNet.Engine.Containers.Shim;
using SwarmNet.Engine.Volumes;
using SwarmNet.Linux;

namespace SwarmNet.Features.Volumes.Standbys;

/// <summary>
/// The node's half of the fence of <c>swarmnet.volume-failover</c>. It renews its volumes' leases and passes their ends on to the
/// containers' shims, which need no daemon to enforce them. The names are stored, so after a restart no container starts without a lease.
/// </summary>
internal sealed class LeaseKeeper(VolumeStore store, string stateFolder) : INodePart, ISessionFeature
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    private readonly string _file = Path.Combine(stateFolder, "volume-leases");
    private readonly Channel<bool> _due = Channel.CreateBounded<bool>(1);
    private VolumeLeases _enforced = new();
    private HashSet<string> _stored = [];
    private volatile bool _isWanted;
    private volatile TaskCompletionSource? _lastCopy;

    /// <summary>Must be called before any task starts.</summary>
    public Task StartAsync()
    {
        _stored = StoredPath.IsFile(_file) ? [.. File.ReadAllLines(_file)] : [];
        return store.Leases.SetAsync(_stored.ToDictionary(name => name, _ => ShimDeadlines.Unrenewed));
    }

    /// <summary>Takes the node's object from a session message.</summary>
    public void Use(Node? node)
    {
        if (node is not null && (_isWanted = node.Volumes.Any(volume => volume.LeaseSeconds > 0)))
        {
            _due.Writer.TryWrite(true);
        }
    }

    /// <summary>For a host that is shutting down: ends when the leader wants no further standby copy of its volumes.</summary>
    public Task DrainedAsync()
    {
        _lastCopy = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _due.Writer.TryWrite(true);
        return _lastCopy.Task;
    }

    public async Task RunSessionAsync(ChannelBase control, ChannelBase bulk, CancellationToken cancellationToken)
    {
        var catalog = new VolumeCatalog.VolumeCatalogClient(control);
        while (true)
        {
            if (!_isWanted && _stored.Count == 0 && _lastCopy is not { Task.IsCompleted: false })
            {
                await _due.Reader.ReadAsync(cancellationToken);
                continue;
            }

            var (sentAt, lastCopy) = (Environment.TickCount64, _lastCopy);
            if (await TryRenewAsync(catalog, cancellationToken) is { } granted)
            {
                await EnforceAsync(granted, sentAt);
                _ = !granted.AwaitsCopy && lastCopy?.TrySetResult() == true;
            }

            await Task.Delay(s_period, cancellationToken);
        }
    }

    public ValueTask DisposeAsync()
    {
        store.Leases.Forget();
        return ValueTask.CompletedTask;
    }

    private async Task<VolumeLeases?> TryRenewAsync(VolumeCatalog.VolumeCatalogClient catalog, CancellationToken cancellationToken)
    {
        try
        {
            return await catalog.RenewVolumeLeasesAsync(
                _enforced, deadline: DateTime.UtcNow + s_timeout, cancellationToken: cancellationToken);
        }
        catch (RpcException failure) when (!cancellationToken.IsCancellationRequested)
        {
            // A swarm whose leader does not know leases cannot use failover.
            return failure.StatusCode == StatusCode.Unimplemented ? new VolumeLeases() : null;
        }
    }

    /// <summary>A name is stored before its lease is confirmed, and until every shim knows that the lease has been lifted.</summary>
    private async Task EnforceAsync(VolumeLeases granted, long sentAt)
    {
        TryStore([.. _stored, .. granted.Seconds.Keys]);
        var unconfirmed = await store.Leases.SetAsync(granted.Seconds.ToDictionary(one => one.Key, one => sentAt + (one.Value * 1000L)));
        TryStore([.. granted.Seconds.Keys, .. unconfirmed.Intersect(_stored)]);

        // A container that starts later gets its deadline from the engine, so a lease that was confirmed stays so.
        var enforced = granted.Seconds.Where(one => _stored.Contains(one.Key)
            && (!unconfirmed.Contains(one.Key) || _enforced.Seconds.Contains(one)));
        _enforced = new VolumeLeases { Seconds = { enforced.ToDictionary() } };
    }

    private void TryStore(HashSet<string> names)
    {
        try
        {
            if (!names.SetEquals(_stored))
            {
                DurableFile.Replace(_file, System.Text.Encoding.UTF8.GetBytes(string.Join('\n', names)), DurableFile.Secret);
                _stored = names;
            }
        }
        catch (Exception e) when (e is IOException or LinuxException)
        {
            // The new lease is not confirmed, which `why` reports. The others must still be renewed on a full disk.
        }
    }
}
