using System.Collections.Concurrent;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Compose;
using SwarmNet.Features.StackBackups;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>The snapshots of the volumes that no service uses. A volume that gets none is named, and does not fail the backup.</summary>
internal sealed class UnusedSnapshots(CliContext context, NodeRoute routes, BackupManifest selection) : IDisposable
{
    public ConcurrentQueue<(VolumePart Entry, VolumeSource Source)> Held { get; } = [];

    /// <summary>Returns the manifest with each of the volumes, either as a part or as left out.</summary>
    public StackManifest Take(StackManifest manifest, long freeze)
    {
        var leftOut = selection.LeftOut.ToList();
        foreach (var volume in selection.Unused)
        {
            if (TryHold(volume, manifest.Stack, freeze) is { } reason)
            {
                leftOut.Add((volume.Name, reason));
            }
        }

        leftOut.ForEach(one => context.Error.WriteLine($"warning: {one.Name} is left out: {one.Reason}"));
        if (manifest.Services.Count == 0 && Held.IsEmpty)
        {
            throw new CliException($"stack {manifest.Stack} is down, and the archive would have none of its volumes");
        }

        return manifest with
        {
            Excluded = [.. manifest.Excluded.Union(leftOut.Select(one => one.Name))],
            Volumes = [.. manifest.Volumes, .. Held.Select(one => one.Entry)],
        };
    }

    public void Dispose() => Held.ToList().ForEach(one => one.Source.Dispose());

    /// <summary>Returns the reason if the archive cannot have the volume.</summary>
    private string? TryHold(PlacedVolume volume, string stack, long freeze)
    {
        var source = new VolumeSource(context, routes, [volume]) { RemedyOfSize = "Save it with `swarm volume export`." };
        try
        {
            var entry = selection.EntryOf(volume);
            if (!volume.IsProven && entry.Labels?.GetValueOrDefault(StackLabels.Namespace) != stack)
            {
                return "only its name says that it is the stack's";
            }

            source.TakeSnapshot(freeze);
            Held.Enqueue((entry, source));
            return null;
        }
        catch (Exception error) when (Failures.IsExpected(error))
        {
            source.Dispose();
            return error.Message;
        }
    }
}
