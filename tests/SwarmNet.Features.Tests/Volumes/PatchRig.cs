using System.Diagnostics;
using System.IO.Pipelines;
using System.Reflection;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Volumes;
using SwarmNet.Features.Volumes;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Features.Volumes.Patches;
using SwarmNet.Features.Volumes.Standbys;
using SwarmNet.Linux;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Volumes;

/// <summary>The volumes of two nodes, each on a file system of its own, with pipes in place of the network.</summary>
internal sealed class PatchRig : IDisposable
{
    private static readonly StandbyPolicy s_policy = new(TimeSpan.FromMinutes(5), TimeSpan.FromMinutes(1), null);
    private static readonly TimeSpan s_margin = TimeSpan.FromMilliseconds(25);
    private static readonly Dictionary<string, string> s_none = [];

    private readonly string _folder = Directory.CreateDirectory($"/dev/shm/patches-{Guid.NewGuid():N}").FullName;
    private readonly IContainerEngine _engine = DispatchProxy.Create<IContainerEngine, NoContainers>();
    private readonly VolumeSnapshots _snapshots;
    private ulong _sequence;

    /// <summary>Each is <c>tmpfs</c>, <c>ext4</c>, <c>xfs</c> or <c>btrfs</c>. The source can also be a <c>subvolume</c>.</summary>
    public PatchRig(string source, string target)
    {
        try
        {
            (Source, Target) = (Open("source", source), Open("target", target));
            Source.Create("data", s_none, s_none);
            Source.Stamps.Write("data", Stamp);
            _snapshots = new VolumeSnapshots(Source, TimeProvider.System) { Margin = s_margin };
            Transfers = new VolumeTransfers(Target, _engine);
            if (source == "subvolume")
            {
                Directory.Delete(Data);
                FileSystems.CreateSubvolume(Data);
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public VolumeStore Source { get; }

    public VolumeStore Target { get; }

    public VolumeTransfers Transfers { get; }

    public VolumeStamp Stamp { get; } = Stamps.First("data");

    public string Data => Source.Find("data")!.Path;

    public string Snapshot => $"{Source.SnapshotFolder}/data/data";

    /// <summary>The data of the standby copies, newest first.</summary>
    public List<string> Standbys => new VolumeDisk(Target, _engine).StandbysOf(Stamp).ConvertAll(name => Target.Find(name)!.Path);

    /// <summary>What the sender wrote in the last transfer.</summary>
    public long Sent { get; private set; }

    public VolumeTransfers RestartTarget() => new(Target, _engine);

    public static string Shell(string folder, string script)
    {
        using var shell = Process.Start(
            new ProcessStartInfo("bash", ["-ec", script]) { WorkingDirectory = folder, RedirectStandardOutput = true })!;
        var output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();
        Assert.That(shell.ExitCode, Is.Zero, script);
        return output;
    }

    /// <summary>By other programs, and with the digest for the extended attributes and the hard links.</summary>
    public static string Describe(string folder) => VerifiedCopy.DigestOf(folder, default) + "\n" + Shell(folder, """
        find . -printf '%p %y %m %U %G %l %Ts\n' | sort; find . -type f -print0 | sort -z | xargs -0r cksum
        """);

    /// <summary>Lets the last changes become old enough for their change times to be trusted.</summary>
    public static Task SettleAsync() => Task.Delay(2 * s_margin);

    public async Task<(string Id, VolumeSnapshot Snapshot)> TakeAsync(
        SnapshotPurpose purpose = SnapshotPurpose.Standby, CancellationToken cancellationToken = default)
    {
        var id = Stamps.NewId();
        var volume = ("data", purpose == SnapshotPurpose.Move ? "successor" : Stamp.Id);
        return (id, await _snapshots.TakeAsync(new([volume], s_policy, id, purpose), cancellationToken));
    }

    /// <summary>Takes a snapshot, and makes a standby copy of it. The earlier ones stay.</summary>
    public async Task CopyAsync(TransferMethod method = TransferMethod.Patch, bool checksAll = false) =>
        await SendAsync((await TakeAsync()).Id, method, checksAll);

    public Task SendAsync(string id, TransferMethod method = TransferMethod.Patch, bool checksAll = false) =>
        JoinAsync(id, method, checksAll, async receiver =>
        {
            var stamp = Stamp.Next(Stamps.NewId(), VolumeStamp.Types.State.Standby);
            stamp.Sequence = ++_sequence;
            await Transfers.KeepStandbyAsync(stamp, Source.Find("data")!, receiver, default);
            return "";
        });

    /// <summary>One round of a move. Returns the staged copy's ID.</summary>
    public async Task<string> StageAsync(SnapshotPurpose purpose, TransferMethod method = TransferMethod.Patch) =>
        await JoinAsync((await TakeAsync(purpose)).Id, method, checksAll: false, receiver =>
            Transfers.StageAsync(Source.Find("data")!, Stamp.Identity, purpose == SnapshotPurpose.Move, receiver, default));

    /// <summary>As the leader orders it after each copy.</summary>
    public void RemoveEarlierStandbys()
    {
        var disk = new VolumeDisk(Target, _engine);
        disk.StandbysOf(Stamp).Skip(1).ToList().ForEach(disk.Remove);
    }

    public void Dispose()
    {
        Shell(_folder, "for disk in source target; do ! mountpoint -q $disk || umount --lazy $disk; done");
        FileTree.Remove(_folder);
    }

    private VolumeStore Open(string name, string type)
    {
        var format = type == "subvolume" ? "btrfs" : type;
        Shell(_folder, $"mkdir {name}; " + (type == "tmpfs" ? $"mount -t tmpfs -o size=400M tmpfs {name}"
            : $"truncate -s 400M {name}.img; mkfs.{format} -q {name}.img; mount -o loop {name}.img {name}"));
        return new VolumeStore($"{_folder}/{name}/volumes", TimeProvider.System, NullLogger.Instance);
    }

    private async Task<string> JoinAsync(string id, TransferMethod method, bool checksAll, Func<CopyReceiver, Task<string>> receive)
    {
        var (forth, back) = (new Pipe(), new Pipe());
        Sent = 0;
        var toReceiver = new RsyncPeer(back.Reader.AsStream(), async (data, token) =>
        {
            Sent += data.Length;
            RequireOwnThread();
            await forth.Writer.WriteAsync(data, token);
        });
        var toSender = new RsyncPeer(forth.Reader.AsStream(), async (data, token) =>
        {
            RequireOwnThread();
            await back.Writer.WriteAsync(data, token);
        });
        var sending = _snapshots.SendAsync("data", id, Send, default);
        var receiving = Task.Run(() => receive(new CopyReceiver(toSender, method, id)));
        var first = await Task.WhenAny(sending, receiving);
        await (first == sending ? forth.Writer.CompleteAsync() : ValueTask.CompletedTask);
        await ((Task)receiving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await back.Writer.CompleteAsync();
        await forth.Reader.CompleteAsync();
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
        return await receiving;

        void RequireOwnThread()
        {
            if (method == TransferMethod.Patch && Thread.CurrentThread.IsThreadPoolThread)
            {
                throw new InvalidOperationException("A patch may read a whole volume, and must not hold up the thread pool.");
            }
        }

        Task Send(SnapshotSender sender) => method == TransferMethod.Patch ? sender.SendPatchAsync(toReceiver, checksAll, default)
            : sender.SendWholeAsync(toReceiver, default);
    }

    [System.Diagnostics.CodeAnalysis.SuppressMessage("Performance", "CA1852", Justification = "The proxy derives from it.")]
    internal class NoContainers : DispatchProxy
    {
        protected override object Invoke(MethodInfo? targetMethod, object?[]? args) =>
            Array.CreateInstance(targetMethod!.ReturnType.GenericTypeArguments[0], 0);
    }
}
