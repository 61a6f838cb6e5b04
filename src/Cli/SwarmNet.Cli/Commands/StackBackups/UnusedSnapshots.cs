using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>The snapshots of the volumes that no service uses. A volume that gets none is named, and does not fail the backup.</summary>
internal sealed class UnusedSnapshots(CliContext context, NodeRoute routes, BackupManifest selection) : IDisposable
{
    public ConcurrentQueue<(Json Entry, VolumeSource Source)> Held { get; } = [];

    /// <summary>Returns the manifest with each of the volumes, either as a part or as left out.</summary>
    public Json Take(Json manifest, long freeze)
    {
        var leftOut = selection.LeftOut.ToList();
        foreach (var volume in selection.Unused)
        {
            if (TryHold(volume, manifest.Text("Stack"), freeze) is { } reason)
            {
                leftOut.Add((volume.Text("Name"), reason));
            }
        }

        leftOut.ForEach(one => context.Error.WriteLine($"warning: {one.Name} is left out: {one.Reason}"));
        var excluded = manifest.Items("Excluded").Select(name => name.Text()).Union(leftOut.Select(one => one.Name));
        var whole = manifest.ToNode().With("Excluded", excluded);
        whole["Volumes"] = new JsonArray([.. manifest.Items("Volumes").Concat(Held.Select(one => one.Entry)).Select(one => one.ToNode())]);
        return Json.Parse(whole.ToJsonString());
    }

    public void Dispose() => Held.ToList().ForEach(one => one.Source.Dispose());

    /// <summary>Returns the reason if the archive cannot have the volume.</summary>
    private string? TryHold(Json volume, string stack, long freeze)
    {
        var source = new VolumeSource(context.Client, routes, [volume]) { RemedyOfSize = "Save it with `swarm volume export`." };
        try
        {
            var entry = Json.Parse(selection.EntryOf(volume).ToJsonString());
            if (!volume.IsTrue("IsProven") && entry.Text("Labels", StackLabels.Namespace) != stack)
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
