using Google.Protobuf;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Features.Volumes;
using SwarmNet.Features.Projects;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Makes data of this machine a volume of the swarm. The data itself is only read.</summary>
internal static class DataUpload
{
    /// <summary>Throws if the data cannot be uploaded now.</summary>
    public static void Check(ProjectDraft draft, FoundData data)
    {
        if (Obstacle(draft, data) is { } obstacle)
        {
            throw new CliException($"cannot upload {data.Description}: {obstacle}\nNothing was deployed.");
        }
    }

    public static void Run(ProjectDraft draft, FoundData data, string nodeId)
    {
        draft.Invocation.Out.WriteLine($"Uploading the data of volume {data.Volume}");
        draft.Invocation.Context.Flush();
        var before = data.Watched.ConvertAll(LastChange);
        VolumeTransferCommands.Import(
            draft.Invocation, data.Volume, nodeId, target => Pack(data, target), () =>
        {
            Check(draft, data);
            if (!before.SequenceEqual(data.Watched.Select(LastChange)))
            {
                throw new CliException($"{data.Description} changed during the upload, so it is not used: stop what writes to it");
            }
        });
    }

    /// <summary>Writes the volume's archive. The project's own repository stays here, but one inside its data goes along.</summary>
    public static void Pack(FoundData data, Stream target)
    {
        if (data.Place is not { } place)
        {
            FileArchive.Pack(target, data.Source!, ".");
            return;
        }

        var writer = new ArchiveWriter(target);
        using var state = new MemoryStream(place.Content!.UploadState().ToByteArray());
        writer.Add(new(ArchiveEntryType.File, PlaceFolder.StateFile) { Size = state.Length, Mode = (ushort)DurableFile.Secret }, state);
        FileArchive.Add(writer, place.Root, PlaceFolder.Content, skips: place.IsOwnRepository);
        writer.Finish();
    }

    private static string? Obstacle(ProjectDraft draft, FoundData data)
    {
        if (data.Source is null || FolderScan.KindOf(data.Source) == HostPathKind.Missing)
        {
            return $"it is not on this machine. Copy it here, or into the volume with `swarm volume import --node NODE {data.Volume}`";
        }

        if (data.Writer is { } writer && draft.Client.Get(new Filters().Add("service", writer).AppendTo("/tasks")).Items()
            .Exists(task => task.Text("DesiredState") == "running" || task.Text("Status", "State") == "running"))
        {
            return $"it is in use. Run `swarm service stop {writer}`, copy its latest data here, and add --reset-scale";
        }

        if (data.Watched.Select(path => WriterOf(ProjectPath.Resolve(path))).FirstOrDefault(pid => pid is not null) is { } process)
        {
            return $"a container uses it (process {process}). Stop that first, as with `docker compose stop`";
        }

        try
        {
            _ = LastChange(data.Source);
            return null;
        }
        catch (LinuxException error) when (error.Errno == Errno.EACCES)
        {
            return "you may not read all of it. Run this as root";
        }
    }

    /// <summary>The latest change of anything at or below a path. Throws if a part of it is unreadable.</summary>
    private static (long Seconds, uint Nanoseconds) LastChange(string path)
    {
        using var file = new ScopedFile(FileDescriptor.Open(path, O_PATH | O_NOFOLLOW));
        if (S_ISREG(file.Status.stx_mode))
        {
            FileNodes.OpenRead(path).Dispose();
        }

        (long, uint) own = (file.Status.stx_ctime.tv_sec, file.Status.stx_ctime.tv_nsec);
        return (file.IsFolder ? file.List() : []).Select(name => LastChange($"{path}/{name}")).Append(own).Max();
    }

    /// <summary>
    /// A process that has a writable mount of the path, or of a part of it or a folder above it, which this process lacks. That finds
    /// the containers of any engine. The root of a file system is left out, because services with a namespace of their own mount it.
    /// </summary>
    private static string? WriterOf(string path)
    {
        var ours = MountTable.List();
        var own = ours.Reverse().Where(mount => IsWithin(path, mount.MountPoint)).MaxBy(mount => mount.MountPoint.Length)!;
        var inside = Path.GetFullPath(Path.Join(own.Root, path[own.MountPoint.Length..]));
        var shared = ours.Select(mount => (mount.Root, mount.MountPoint)).ToHashSet();
        return Directory.EnumerateDirectories("/proc").Select(Path.GetFileName).Where(name => name!.All(char.IsAsciiDigit))
            .FirstOrDefault(pid => MountsOf(pid!).Any(mount => (mount.Source, mount.FileSystemType) == (own.Source, own.FileSystemType)
                && mount.Options.Split(',').Contains("rw") && !shared.Contains((mount.Root, mount.MountPoint))
                && (IsWithin(mount.Root, inside) || (IsWithin(inside, mount.Root) && IsContainerMount(mount, own)))));
    }

    /// <summary>A sandbox binds a folder onto itself, and a container binds it elsewhere.</summary>
    private static bool IsContainerMount(MountInfo mount, MountInfo own) => mount.Root != own.Root && IsWithin(mount.Root, own.Root)
        && mount.MountPoint != Path.GetFullPath(Path.Join(own.MountPoint, mount.Root[own.Root.Length..]));

    private static bool IsWithin(string path, string folder) => $"{path}/".StartsWith(folder.TrimEnd('/') + "/", StringComparison.Ordinal);

    private static IEnumerable<MountInfo> MountsOf(string pid)
    {
        try
        {
            return File.ReadAllLines($"/proc/{pid}/mountinfo").Select(line => MountInfo.TryParse(line, out var mount) ? mount : null)
                .OfType<MountInfo>();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // It has exited.
            return [];
        }
    }
}
