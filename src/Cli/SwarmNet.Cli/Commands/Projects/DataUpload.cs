using Google.Protobuf;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Features.Volumes;
using SwarmNet.Features.Projects;
using SwarmNet.Linux;
using SwarmNet.Portable;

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
        writer.Add(new(ArchiveEntryType.File, PlaceNames.StateFile) { Size = state.Length, Mode = (ushort)PrivateFiles.Mode }, state);
        FileArchive.Add(writer, place.Root, PlaceNames.Content, skips: place.IsOwnRepository);
        writer.Finish();
    }

    private static string? Obstacle(ProjectDraft draft, FoundData data)
    {
        if (data.Source is null || FolderScan.KindOf(data.Source) == HostPathKind.Missing)
        {
            return $"it is not on this machine. Copy it here, or into the volume with `swarm volume import --node NODE {data.Volume}`";
        }

        if (data.Writer is { } writer && draft.Client.TasksOf(writer)
            .Exists(task => task.Desired == "running" || task.State == "running"))
        {
            return $"it is in use. Run `swarm service stop {writer}`, copy its latest data here, and add --reset-scale";
        }

        if (WriterOf(draft, data) is { } user)
        {
            return $"a container uses it ({user}). Stop that first, as with `docker compose stop`";
        }

        try
        {
            _ = LastChange(data.Source);
            return null;
        }
        catch (Exception error) when (LocalFiles.IsDenied(error))
        {
            return "you may not read all of it. Run this as root";
        }
    }

    /// <summary>The latest change of anything at or below a path. Throws if a part of it is unreadable.</summary>
    private static Int128 LastChange(string path)
    {
        var files = LocalFiles.Current;
        var file = files.Require(path);
        if (file.IsRegular)
        {
            files.OpenRead(path).Dispose();
        }

        return (file.IsFolder ? files.List(path) : []).Select(name => LastChange($"{path}/{name}")).Append(file.Changed).Max();
    }

    /// <summary>Outside Linux, containers run in a virtual machine, so only their engine knows what they mount.</summary>
    private static string? WriterOf(ProjectDraft draft, FoundData data)
    {
        if (!OperatingSystem.IsLinux())
        {
            return new ComposeVolumes(draft.Stack.Name, draft.Invocation.Context.EngineChoice.Find(), draft.Note).RunningWriter();
        }

        foreach (var path in data.Watched)
        {
            if (LinuxMounts.WriterOf(ProjectPath.Resolve(path)) is { } pid)
            {
                return $"process {pid}";
            }
        }

        return null;
    }
}
