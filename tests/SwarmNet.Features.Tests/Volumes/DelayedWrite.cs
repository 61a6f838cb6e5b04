using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Manager.Dispatcher;
using static SwarmNet.Features.Tests.Volumes.PatchRig;

namespace SwarmNet.Features.Tests.Volumes;

/// <summary>A synced <c>O_DIRECT</c> write that has begun, and that a cgroup's limit holds back until this is disposed.</summary>
internal sealed class DelayedWrite : IAsyncDisposable
{
    private static readonly bool s_isV1 = Directory.Exists("/sys/fs/cgroup/blkio");

    private readonly string _group = $"/sys/fs/cgroup/{(s_isV1 ? "blkio/" : "")}delayed-{Guid.NewGuid():N}";
    private readonly string _device;
    private readonly Task _writing;

    private DelayedWrite(string path)
    {
        _device = Shell("/", $"sync -f {path}; mountpoint -x $(findmnt -nvo SOURCE -T {path})").Trim();
        Shell("/", $"mkdir {_group}" + (s_isV1 ? "" : "; echo +io >/sys/fs/cgroup/cgroup.subtree_control"));
        Limit(4096);
        _writing = OwnThread.RunAsync(() => Shell(
            _group,
            $"echo $$ >cgroup.procs; exec dd if=/dev/urandom of={path} bs=256k count=1 oflag=direct conv=notrunc,fsync status=none"));
    }

    public static async Task<DelayedWrite> BeginAsync(string path, CancellationToken cancellationToken)
    {
        var before = FileListing.StatusOf(path)?.ChangedNs;
        var write = new DelayedWrite(path);
        await Eventually.UntilAsync(() => write._writing.IsCompleted || FileListing.StatusOf(path)?.ChangedNs != before, cancellationToken);
        return write;
    }

    public async ValueTask DisposeAsync()
    {
        Limit(int.MaxValue);
        await _writing;
        Directory.Delete(_group);
    }

    private void Limit(int bytesPerSecond) => Shell(_group, s_isV1
        ? $"echo {_device} {bytesPerSecond} >blkio.throttle.write_bps_device"
        : $"echo {_device} wbps={bytesPerSecond} >io.max");
}
