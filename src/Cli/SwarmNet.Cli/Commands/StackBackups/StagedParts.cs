using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Features.Volumes;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;
using SwarmNet.Features.FileSets;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>The volumes, images and files of an archive on their nodes. No task sees them before they get their names.</summary>
/// <param name="invocation">The command.</param>
/// <param name="stack">The stack in this swarm.</param>
/// <param name="targets">The leader's plan for each volume that is restored, by its name in the archive.</param>
internal sealed class StagedParts(Invocation invocation, string stack, Dictionary<string, Json> targets)
{
    private readonly EngineClient _client = invocation.Context.Client;
    private readonly NodeRoute _routes = new(invocation.Context.Client);
    private readonly ConcurrentQueue<(string Name, string NodeId, string Id)> _volumes = [];
    private readonly List<Json> _images = [];

    /// <summary>Where the replaced data is, in words.</summary>
    public List<string> Kept { get; } = [];

    public void AddVolume(Json volume, Action<Stream> copy)
    {
        if (!targets.TryGetValue(volume.Text("Name"), out var target))
        {
            return;
        }

        var (name, node, like) = (target.Text("Name"), target.Text("NodeID"), volume.ToNode());
        if (name != volume.Text("Name") && like["Labels"] is JsonObject labels)
        {
            labels[StackLabels.Namespace] = stack;
        }

        var route = _routes.OfVolume(node, name, $"archive?beside=1&like={Query.Escape(like.ToJsonString())}");
        using var response = Send($"volume {name} to {target.Text("Node")}", HttpMethod.Put, route, copy);
        var answer = BoundedInput.Bytes(response.Content.ReadAsStream(), "the node's answer", maxBytes: 1 << 20);
        _volumes.Enqueue((name, node, Json.Parse(answer).Text("ID").OrNull() ?? throw new CliException($"volume {name} was not staged")));
    }

    public void AddImage(Json image, Action<Stream> copy)
    {
        using var response = Send($"image {image.Text("Name")}", HttpMethod.Post, "/images/load?quiet=1", copy);
        JsonMessages.Print(response.Content.ReadAsStream(), TextWriter.Null, quiet: true);
        _images.Add(image);
    }

    public void AddFiles(Json entry, Action<Stream> copy)
    {
        var files = FileSet.Parse(stack, entry.Text("Pin")) ?? throw new InvalidDataException($"{entry.Text("Path")} has no digest");
        var route = StackTurn.PathOf(stack, $"files/{files.Digest}?size={files.SizeBytes}");
        Send($"the files of {entry.Text("Path")}", HttpMethod.Put, route, copy).Dispose();
    }

    /// <summary>Throws unless the leader would accept each volume now.</summary>
    public void CheckVolumes()
    {
        foreach (var (name, node, _) in _volumes)
        {
            Failures.Retry(invocation.Context, () => _client.Post(VolumeTransferCommands.ImportPath(name, node)));
        }
    }

    public void InstallVolumes()
    {
        while (_volumes.TryPeek(out var volume))
        {
            var answer = _client.Post($"{VolumeTransferCommands.ImportPath(volume.Name, volume.NodeId)}&id={Query.Escape(volume.Id)}");
            _volumes.TryDequeue(out _);
            var target = targets.Values.First(one => one.Text("Name") == volume.Name);
            if (target.Text("LeftOn") is { Length: > 0 } node)
            {
                Kept.Add($"The earlier data of {volume.Name} stays on {node}, as a released copy.");
            }
            else if (answer.Text("Replaced") is { Length: > 0 } old)
            {
                Kept.Add(target.Text("LostOn") is { Length: > 0 } lost
                    ? $"The latest data of {volume.Name} was lost with {lost}. An older copy is now in the volume {old}."
                    : $"The earlier data of {volume.Name} is now in the volume {old}.");
            }
        }
    }

    /// <summary>A tag that stands for another image stays, because another stack may run it.</summary>
    public void TagImages()
    {
        foreach (var image in _images)
        {
            var (name, id) = (image.Text("Name"), image.Text("ID"));
            var tagged = _client.Get(new Filters().Add("reference", name).AppendTo("/swarmnet/cluster/images")).Items("Items");
            if (tagged.TrueForAll(other => other.Text("Id") == id))
            {
                var parts = ImageParts.Split(name);
                _client.Post($"/images/{Query.Escape(id)}/tag?repo={Query.Escape(parts.Name)}&tag={Query.Escape(parts.Tag ?? "")}");
            }
            else if (!image.IsTrue("IsPinned"))
            {
                invocation.Error.WriteLine($"warning: the tag {name} stays with another image, which tasks may get. The archive's is {id}");
            }
        }
    }

    /// <summary>Deletes the copies that were not installed.</summary>
    public void DiscardVolumes()
    {
        while (_volumes.TryDequeue(out var volume))
        {
            try
            {
                _client.Delete(_routes.OfVolume(volume.NodeId, volume.Name, $"archive?id={Query.Escape(volume.Id)}"));
            }
            catch (Exception error) when (Failures.IsExpected(error))
            {
                invocation.Error.WriteLine($"warning: the unused copy of {volume.Name} stays until its node's daemon starts again");
            }
        }
    }

    private HttpResponseMessage Send(string part, HttpMethod method, string route, Action<Stream> copy)
    {
        invocation.Out.WriteLine($"Sending {part}");
        invocation.Context.Flush();
        using var content = new ArchiveContent(copy);
        try
        {
            return _client.Send(method, route, content);
        }
        catch (Exception error) when (error is EngineException { Status: 502 } or EngineUnreachableException)
        {
            // A daemon closes the connection soon after its refusal, which a client that still sends does not read.
            throw new CliException($"sending {part} broke off ({error.GetBaseException().Message}): check that the node runs and has room");
        }
        catch (EngineException error)
        {
            throw new CliException($"sending {part} failed: {error.Message}");
        }
    }
}
