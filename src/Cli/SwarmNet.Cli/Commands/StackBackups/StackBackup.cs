using System.IO.Compression;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Features.StackBackups;
using SwarmNet.Portable;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>One run of <c>stack backup</c>.</summary>
internal sealed class StackBackup(Invocation invocation, string stack, Interruption interruption)
{
    private static readonly TimeSpan s_rolloutTimeout = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(500);

    private readonly CliContext _context = invocation.Context;
    private readonly EngineClient _client = invocation.Context.Client;
    private readonly NodeRoute _routes = new(invocation.Context.Client);

    /// <summary>Tells the swarm that the archive with this manifest is complete.</summary>
    public static void Record(CliContext context, StackManifest manifest) =>
        context.Client.Call(BackupCalls.Record, manifest.Stack, new(manifest.Swarm, manifest.CreatedAt.ToUnixTimeSeconds()));

    /// <summary>Returns the manifest of the complete archive.</summary>
    public StackManifest Write(string path)
    {
        interruption.Allow(AwaitRollout);
        var described = interruption.Allow(Describe);
        var selection = new BackupManifest(invocation, _routes, described);
        var (manifest, bytes) = (interruption.Allow(selection.Make), 0L);
        OutputFile.Write(_context, path, file =>
        {
            KeepPrivate(file);

            // After a failure it is not disposed, because that would write to a reader that may hang.
            var compressor = CompressorOf(path, file);
            using var output = new HashedStream(compressor ?? file);
            BackupWriter? writer = null;
            WriteBehind.Run(file, () => (writer, manifest) = WriteVolumes(output, selection, manifest, described.Freeze));
            interruption.Allow(() => WriteImagesAndFiles(writer!, manifest));
            interruption.Allow(() => compressor?.Dispose());
            bytes = compressor is not null && file.CanSeek ? file.Position : output.Count;
        });
        Say($"Backed up {StackBackupCommands.Summary(manifest)} ({Humanize.Size(bytes)}). The archive is not encrypted.");
        return manifest;
    }

    private static Stream? CompressorOf(string path, Stream file) => Path.GetExtension(path).ToLowerInvariant() switch
    {
        ".gz" or ".tgz" => new GZipStream(file, CompressionLevel.Fastest, leaveOpen: true),
        ".zst" or ".tzst" => new ZstdSharp.CompressionStream(file, leaveOpen: true),
        _ => null,
    };

    /// <summary>A shell creates the file of a redirection with the user's umask.</summary>
    private static void KeepPrivate(Stream output)
    {
        const string Descriptor = "/proc/self/fd/1";
        if (OperatingSystem.IsLinux() && output is StandardOutput && LocalFiles.Current.ReadLink(Descriptor) is ['/', ..] target
            && LocalFiles.Current.StatusOf(target) is { IsRegular: true })
        {
            File.SetUnixFileMode(Descriptor, PrivateFiles.Mode);
        }
    }

    private static void Guard(string part, Action copy)
    {
        try
        {
            copy();
        }
        catch (Exception error) when (error is InvalidDataException or HttpIOException or EngineException or EndOfStreamException
            or IOException { InnerException: System.Net.Sockets.SocketException })
        {
            throw new CliException($"{part} did not arrive whole ({error.Message}). A move, a restart or a full disk there ends a backup: "
                + "see `swarm doctor`, and try again.");
        }
    }

    private BackupDescription Describe() =>
        _client.Call(BackupCalls.Describe, new(stack, invocation.Flags.IsSet("plaintext-secrets")));

    /// <summary>In the middle of a rollout, the data fits neither version.</summary>
    private void AwaitRollout()
    {
        var start = _context.Time.GetTimestamp();
        for (var polls = 0; _client.Call(DeploymentCalls.List, stack) is [.., { Moving: true } latest]; polls++)
        {
            if (_context.Time.GetElapsedTime(start) > s_rolloutTimeout)
            {
                throw new CliException($"stack {stack} is still being deployed: try again afterwards");
            }

            if (polls == 0)
            {
                Say($"Waiting for deployment {latest.Number}");
            }

            Thread.Sleep(s_interval);
        }
    }

    /// <summary>Returns the archive's writer, and the manifest with the unused volumes.</summary>
    private (BackupWriter, StackManifest) WriteVolumes(HashedStream output, BackupManifest selection, StackManifest manifest, long freeze)
    {
        var (volumes, stops) = (selection.Included, invocation.Flags.IsSet("stop"));
        var sources = volumes.GroupBy(volume => volume.NodeID)
            .ToDictionary(node => node.Key, node => new VolumeSource(_context, _routes, [.. node]));
        using var unused = new UnusedSnapshots(_context, _routes, selection);
        BackupWriter writer;
        try
        {
            // The volumes in use have the first claim on the nodes' room.
            if (!stops)
            {
                interruption.Allow(() => TakeSnapshots([.. sources.Values], freeze));
                RefuseChanges(selection);
            }

            manifest = interruption.Allow(() => unused.Take(manifest, freeze));
            writer = new BackupWriter(output, manifest);
            if (stops)
            {
                WhilePaused(selection, WriteUsed);
            }
            else
            {
                WriteUsed();
            }
        }
        finally
        {
            sources.Values.ToList().ForEach(source => source.Dispose());
        }

        Write(() => Copy(writer, unused.Held));
        return (writer, manifest);

        void WriteUsed()
        {
            Write(writer.WriteHead);
            Write(() => Copy(writer, manifest.Volumes.Zip(volumes.Select(volume => sources[volume.NodeID]))));
        }

        void Write(Action step) => interruption.Allow(() => StalledReader.Guard(_context.Time, output, step));
    }

    private void WhilePaused(BackupManifest selection, Action write)
    {
        var paused = new PausedServices(_context, stack, PauseRequest.ForBackup, interruption);
        var request = new PauseRequest
        {
            Services = [.. selection.Included.SelectMany(volume => volume.Active).Distinct()],
            Volumes = selection.Included.ConvertAll(volume => volume.Name),
        };
        paused.Run(() => request, () =>
        {
            try
            {
                write();
            }
            finally
            {
                // A task that starts also breaks the copy off, and the leader knows that cause.
                paused.Lease.Confirm();
            }

            RefuseChanges(selection);
        });
    }

    private void Copy(BackupWriter writer, IEnumerable<(VolumePart Entry, VolumeSource Source)> volumes)
    {
        foreach (var (entry, source) in volumes)
        {
            var name = entry.Name;
            Say($"Copying volume {name} from {source.Node}");
            Guard($"volume {name} of {source.Node}", () => source.Read(name, export => writer.AddVolume(entry.Folder, export)));
        }
    }

    private void TakeSnapshots(List<VolumeSource> sources, long freeze)
    {
        var taking = sources.Select(source => OwnThread.RunAsync(() => source.TakeSnapshot(freeze)));
        foreach (var (source, frozen) in sources.Zip(Task.WhenAll(taking).GetAwaiter().GetResult()))
        {
            Say($"Took a snapshot on {source.Node}, with a freeze of {frozen} ms");
        }

        if (sources.Count > 1)
        {
            Say($"warning: the archive shows {sources.Count} instants, one for the volumes of each node: --stop gives a single one");
        }
    }

    private void RefuseChanges(BackupManifest selection)
    {
        if (!selection.StillHolds(interruption.Allow(Describe)))
        {
            throw new CliException($"the services or volumes of {stack} have changed during the backup: try again");
        }
    }

    private void WriteImagesAndFiles(BackupWriter writer, StackManifest manifest)
    {
        foreach (var image in manifest.Images)
        {
            Say($"Copying image {image.Name}");
            var route = _routes.Of(image.NodeID, $"/images/{image.ID}/get");
            Fetch($"image {image.Name}", route, saved => writer.AddImage(image.Folder, saved));
        }

        foreach (var entry in manifest.Files)
        {
            var files = FileSet.Parse(stack, entry.Pin)!;
            var route = ProjectCalls.DownloadFiles.PathOf(new(stack, files.Digest, $"{files.SizeBytes}"));
            Fetch(entry.Path, route, archive => writer.AddFiles(entry.Folder, files, archive));
        }

        writer.Finish();
    }

    private void Fetch(string part, string route, Action<Stream> add) => Guard(part, () =>
    {
        using var response = _client.Send(HttpMethod.Get, route);
        add(response.Content.ReadAsStream());
    });

    private void Say(string line)
    {
        _context.Error.WriteLine(line);
        _context.Error.Flush();
    }
}
