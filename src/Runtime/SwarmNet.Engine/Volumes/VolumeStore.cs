using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using SwarmNet.Linux;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Volumes;

/// <summary>A volume of this node.</summary>
/// <param name="Name">Name; 64 hexadecimal digits for an anonymous one.</param>
/// <param name="Path">Folder of its data; of a server's folder or a block device only containers that use it see something there.</param>
/// <param name="Created">When it was made.</param>
/// <param name="Labels">Labels.</param>
/// <param name="ContainerId">The container that an anonymous volume goes with; empty for a named one.</param>
public sealed record VolumeRecord(
    string Name, string Path, DateTimeOffset Created, IReadOnlyDictionary<string, string> Labels, string ContainerId)
{
    /// <summary>Options of the driver, as they were given.</summary>
    public IReadOnlyDictionary<string, string> Options { get; init; } = new Dictionary<string, string>();
}

/// <summary>Volumes of the driver <c>local</c> under <c>volumes/NAME/_data</c>.</summary>
public sealed partial class VolumeStore
{
    private const string ServiceLabel = "com.docker.swarm.service.id";

    // By folder: stores of one folder may stand side by side.
    private static readonly ConcurrentDictionary<string, Lock> s_changing = new(StringComparer.Ordinal);

    private readonly ListedVolumes _listed = new();
    private readonly string _folder;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    /// <summary>The volumes in a folder, which is made.</summary>
    public VolumeStore(string folder, TimeProvider time, ILogger logger)
    {
        (_folder, _time, _logger) = (Path.GetFullPath(folder), time, logger);
        (Stamps, Users) = (new VolumeStamps(_folder), new VolumeUsers(this));
        Leases = new LeaseTable(Users);
        Unreported = new UnreportedVolumes(time);
        Directory.CreateDirectory(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    /// <summary>A volume was created or destroyed: Docker's word for that, and its name. Handlers must not block.</summary>
    public event Action<string, string>? Happened;

    internal VolumeStamps Stamps { get; }

    internal VolumeUsers Users { get; }

    internal LeaseTable Leases { get; }

    internal UnreportedVolumes Unreported { get; }

    internal VolumeFindings Findings { get; } = new();

    /// <summary>Whether a container with an unreadable record may use the volume of that name.</summary>
    internal Func<string, bool> MayBeInUse { get; set; } = _ => false;

    /// <summary>Whether a container may have the volume mounted, or is starting with it.</summary>
    internal bool IsMounted(string name) => Users.IsHeld(name) || MayBeInUse(name);

    /// <summary>Whether a volume is a superseded or released copy.</summary>
    internal bool IsOld(string name) =>
        Stamps.Of(name)?.State is Protocol.VolumeStamp.Types.State.Superseded or Protocol.VolumeStamp.Types.State.Released;

    /// <summary>
    /// Whether only a removal by name may delete the volume, because its record or a possible user's is unreadable, or
    /// because it is a swarm's current copy, was set aside, is a volume's latest replaced copy, or has the data of a service.
    /// </summary>
    public bool IsProtected(string name) =>
        MayBeInUse(name) || IsDamaged(name) || !StampRules.MayPrune(name, Stamps.Of(name)) || IsLatestReplaced(name) || HasSlotData(name)
        || Read(name)?.TaskDataOf == name;

    /// <summary>When a service's anonymous volume was set aside; null for any other volume.</summary>
    internal static DateTimeOffset? RetiredAt(VolumeRecord volume) => IsOfSlot(volume) ? SetAsideNames.TimeOf(volume.Name) : null;

    /// <summary>All volumes by name.</summary>
    public IReadOnlyList<VolumeRecord> List() => _listed.Read(
        Directory.GetDirectories(_folder).Order(StringComparer.Ordinal).Select(folder => Path.GetFileName(folder)), FileOf, Find);

    /// <summary>The volume of that name; null when there is none.</summary>
    public VolumeRecord? Find(string name)
    {
        var own = Path.Combine(_folder, name, "_data");
        if (!Name().IsMatch(name) || !(StoredPath.IsFolder(own) || StoredPath.IsFile(FileOf(name)) || IsDamaged(name)))
        {
            return null;
        }

        // The data is the volume; what is said of it can be gone without.
        var file = Read(name);
        return file is null && !StoredPath.IsFolder(own) && !IsDamaged(name) ? null : new VolumeRecord(
            name,
            file is { Device.Length: > 0 } ? file.Device : own,
            file?.Created ?? Directory.GetCreationTimeUtc(own),
            file?.Labels ?? new Dictionary<string, string>(),
            file?.ContainerId ?? "")
        {
            Options = file?.Options ?? new Dictionary<string, string>(),
        };
    }

    /// <summary>Makes a volume that stays until somebody removes it; one of that name is given back as it is.</summary>
    /// <param name="name">Its name; empty for one of 64 hexadecimal digits.</param>
    /// <param name="labels">Labels.</param>
    /// <param name="options">Options of the driver <c>local</c>.</param>
    /// <exception cref="ContainerException">The name or the options are wrong, or it is another folder.</exception>
    public VolumeRecord Create(string name, IReadOnlyDictionary<string, string> labels, IReadOnlyDictionary<string, string> options)
    {
        // Compose files fill these options from variables that may be empty, and Docker then makes a plain volume.
        var asked = options.All(option => option is { Key: "type" or "device" or "o", Value: "" }) ? null : options;
        return name.Length > 0 ? Ensure(name, labels, "", null, asked)
            : Ensure(Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32)), Anonymous(labels), "", null, asked);
    }

    /// <summary>Removes a volume with its data, unless somebody uses it; false then.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="isInUse">Asked when nobody can begin to use it any more.</param>
    public bool TryRemove(string name, Func<bool> isInUse)
    {
        lock (LockOf(name))
        {
            if (isInUse())
            {
                return false;
            }

            Remove(name);
            return true;
        }
    }

    /// <summary>
    /// Makes the volume unless it is there. When it is empty, <paramref name="fill"/> is given the folder of its data; others that ask for the same
    /// volume wait. A new one appears filled or not at all. One that is there keeps its options, and
    /// other <paramref name="options"/> are a mistake. A file system of its own is not filled: it is not mounted yet.
    /// </summary>
    internal VolumeRecord Ensure(string name, IReadOnlyDictionary<string, string> labels, string containerId, Action<string>? fill, IReadOnlyDictionary<string, string>? options = null)
    {
        if (!Name().IsMatch(name))
        {
            throw new ContainerException(
                $"create {name}: \"{name}\" includes invalid characters for a local volume name, only \"[a-zA-Z0-9][a-zA-Z0-9_.-]\" are allowed. If you intended to pass a host directory, use absolute path");
        }

        LocalVolumeOptions? asked;
        try
        {
            asked = options is null ? null : LocalVolumeOptions.Parse(options);
        }
        catch (FormatException e)
        {
            throw new ContainerException($"create {name}: {e.Message}", inner: e);
        }

        lock (LockOf(name))
        {
            var present = Find(name);
            var own = Path.Combine(_folder, name, "_data");
            if (IsDamaged(name) && !(StoredPath.IsFolder(own) && Directory.EnumerateFileSystemEntries(own).Any()))
            {
                // Its data may be on a server or in another folder, and an empty folder must not stand in for that.
                throw new ContainerException(
                    $"volume {name} has no local data and its record is unreadable: "
                    + $"restore {FileOf(name)}, or remove the volume and create it again");
            }

            var data = asked is { IsFolder: true } ? asked.Device : present?.Path ?? own;
            if (present is not null && present.Path != data)
            {
                throw new ContainerException($"volume {name} exists on this node and is {present.Path}, not {data}: remove it, or give this one another name");
            }

            var known = present is null ? asked : LocalVolumeOptions.Parse(present.Options);
            if (asked is { IsFolder: false } && asked != known)
            {
                throw new ContainerException($"volume {name} exists on this node with other options: remove it, or give this one another name");
            }

            fill = known is { IsMounted: true } ? null : fill;
            if (present is null)
            {
                Begin(name, asked?.SizeBytes ?? 0);
            }

            if (!StoredPath.IsFolder(data))
            {
                if (data != own)
                {
                    throw new ContainerException($"volume {name}: its device {data} is no folder of this node");
                }

                var incoming = Path.Combine(_folder, name, "_incoming");
                FileTree.Remove(incoming);
                Directory.CreateDirectory(incoming, (UnixFileMode)0x1ED);
                fill?.Invoke(incoming);
                Directory.Move(incoming, data);
            }
            else if (!Directory.EnumerateFileSystemEntries(data).Any())
            {
                fill?.Invoke(data);
            }

            if (!StoredPath.IsFile(FileOf(name)))
            {
                Directory.CreateDirectory(Path.Combine(_folder, name));
                var file = new VolumeFile
                {
                    Created = _time.GetUtcNow(),
                    Labels = containerId.Length > 0 ? Anonymous(labels) : labels,
                    Options = options ?? new Dictionary<string, string>(),
                    Device = data == own ? "" : data,
                    ContainerId = containerId,
                };
                Write(name, file);
                SyncNames(containerId);
                Happened?.Invoke("create", name);
            }

            return Find(name)!;
        }
    }

    /// <summary>An anonymous volume goes with no container any more: it stays until somebody removes it.</summary>
    internal void Keep(string name)
    {
        lock (LockOf(name))
        {
            if (Read(name) is not { } file)
            {
                return;
            }

            file = file with { ContainerId = "" };
            try
            {
                Write(name, file);
            }
            catch (Exception e) when (e is IOException or LinuxException)
            {
                // The disk is full. The new text is shorter, so it fits into the file's own blocks.
                using var stored = File.OpenHandle(FileOf(name), FileMode.Open, FileAccess.Write);
                var padded = new byte[RandomAccess.GetLength(stored)];
                padded.AsSpan().Fill((byte)' ');
                JsonSerializer.SerializeToUtf8Bytes(file, VolumeFileJson.Default.VolumeFile).CopyTo(padded, 0);
                RandomAccess.Write(stored, padded, 0);
                DiskSync.Flush(stored, FileOf(name));
            }
        }
    }

    /// <summary>Whether it is an anonymous volume that belongs to a slot of a service. Its copies have the same labels.</summary>
    internal static bool IsOfSlot(VolumeRecord volume) =>
        volume.Labels.ContainsKey("com.docker.volume.anonymous") && volume.Labels.ContainsKey(ServiceLabel);

    /// <summary>Makes an anonymous volume outlive its container, as the volume of a slot of this service.</summary>
    internal void GiveToSlot(string name, string serviceId)
    {
        lock (LockOf(name))
        {
            if (Find(name) is not { } volume || (IsOfSlot(volume) && volume.ContainerId.Length == 0))
            {
                return;
            }

            var labels = Anonymous(volume.Labels);
            labels[ServiceLabel] = serviceId;
            Write(name, (Read(name) ?? new VolumeFile { Created = volume.Created }) with { Labels = labels, ContainerId = "" });
            DurableFile.SyncFolder(_folder);
        }
    }

    /// <summary>Protects a volume from prunes before a task writes to it. A stamp would come too late for a brief service.</summary>
    internal void NoteTaskData(string name)
    {
        lock (LockOf(name))
        {
            if (Stamps.Of(name)?.Name != name && Read(name) is { } file && file.TaskDataOf != name)
            {
                Write(name, file with { TaskDataOf = name });
            }
        }
    }

    /// <summary>Removes the volume and its data; nothing when there is none. Throws <see cref="LinuxException"/> when something in it stays.</summary>
    internal void Remove(string name)
    {
        if (Find(name) is not { } volume)
        {
            return;
        }

        if (volume.Options.ContainsKey("size") && ProjectQuota.IsEnforced(_folder))
        {
            ProjectQuota.Clear(Path.Combine(_folder, name));
        }

        FileTree.Remove(Path.Combine(_folder, name));
        SyncNames(volume.ContainerId);
        Happened?.Invoke("destroy", name);
    }

    internal static bool IsName(string name) => Name().IsMatch(name);

    /// <summary>Held by whoever changes a volume's folders.</summary>
    internal Lock LockOf(string name) => s_changing.GetOrAdd(Path.Combine(_folder, name), _ => new Lock());

    /// <summary>Before a new volume gets its data: nothing is left of a try that failed, whose bound would count, and its own bound is set.</summary>
    private void Begin(string name, long sizeBytes)
    {
        var folder = Path.Combine(_folder, name);
        if (StoredPath.IsFolder(Path.Combine(folder, "_incoming")) || (StoredPath.IsFolder(folder) && !Directory.EnumerateFileSystemEntries(folder).Any()))
        {
            FileTree.Remove(folder);
        }

        if (sizeBytes == 0)
        {
            return;
        }

        if (!ProjectQuota.IsEnforced(_folder))
        {
            throw new ContainerException($"create {name}: quota size requested but no quota support: {_folder} must be on XFS or ext4 that is mounted with prjquota, under Linux 5.14 or later");
        }

        Directory.CreateDirectory(folder);
        ProjectQuota.Set(folder, sizeBytes);
    }

    private static Dictionary<string, string> Anonymous(IReadOnlyDictionary<string, string> labels) =>
        new(labels) { ["com.docker.volume.anonymous"] = "" };

    private VolumeFile? Read(string name) => DurableFile.Read(
        FileOf(name),
        json => JsonSerializer.Deserialize(json, VolumeFileJson.Default.VolumeFile),
        _logger,
        "The volume's data is there, its labels are lost; if it was a container's anonymous volume, remove it yourself.");

    private void Write(string name, VolumeFile file) =>
        DurableFile.Replace(FileOf(name), JsonSerializer.SerializeToUtf8Bytes(file, VolumeFileJson.Default.VolumeFile), DurableFile.Secret);

    /// <summary>Makes a volume's creation or removal durable, unless it comes and goes with a container.</summary>
    private void SyncNames(string containerId)
    {
        if (containerId.Length == 0)
        {
            DurableFile.SyncFolder(_folder);
        }
    }

    /// <summary>The source of a move has passed its data on.</summary>
    private bool HasSlotData(string name) =>
        Find(name) is { } volume && IsOfSlot(volume) && Stamps.Of(name)?.State != Protocol.VolumeStamp.Types.State.Superseded;

    private bool IsDamaged(string name) => StoredPath.IsFile(FileOf(name) + ".damaged") && !StoredPath.IsFile(FileOf(name));

    private string FileOf(string name) => Path.Combine(_folder, name, "volume.json");

    [GeneratedRegex(@"^[a-zA-Z0-9][a-zA-Z0-9_.-]+\z")]
    private static partial Regex Name();
}
