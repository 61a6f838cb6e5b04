using System.Collections.Concurrent;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;
using SwarmNet.EngineApi;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Features.StackBackups;
using SwarmNet.Features.Volumes;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>The volumes, images and files of an archive on their nodes. No task sees them before they get their names.</summary>
/// <param name="invocation">The command.</param>
/// <param name="stack">The stack in this swarm.</param>
/// <param name="targets">The leader's plan for each volume that is restored, by its name in the archive.</param>
internal sealed class StagedParts(Invocation invocation, string stack, Dictionary<string, PlannedVolume> targets)
{
    private readonly EngineClient _client = invocation.Context.Client;
    private readonly NodeRoute _routes = new(invocation.Context.Client);
    private readonly List<ImagePart> _images = [];

    /// <summary>The copies that are still this command's to discard.</summary>
    public ConcurrentQueue<StagedVolume> Volumes { get; } = [];

    public void AddVolume(VolumePart volume, Action<Stream> copy)
    {
        if (!targets.TryGetValue(volume.Name, out var target))
        {
            return;
        }

        var (name, node) = (target.Name, target.NodeID!);
        var like = new VolumeSettings { Labels = volume.Labels?.ToDictionary(), Options = volume.Options };
        if (name != volume.Name && like.Labels is { Count: > 0 } labels)
        {
            labels[StackLabels.Namespace] = stack;
        }

        var route = _routes.Of(node, TransferCalls.Stage.PathOf(new(name, Beside: true, like)));
        using var response = Send($"volume {name} to {target.Node}", HttpMethod.Put, route, copy);
        var answer = BoundedInput.Bytes(response.Content.ReadAsStream(), "the node's answer", maxBytes: 1 << 20);
        var id = EngineCalls.Read<Identified>(TransferCalls.Stage, answer).ID.OrNull()
            ?? throw new CliException($"volume {name} was not staged");
        Volumes.Enqueue(new(name, node, id));
    }

    public void AddImage(ImagePart image, Action<Stream> copy)
    {
        using var response = Send($"image {image.Name}", HttpMethod.Post, "/images/load?quiet=1", copy);
        JsonMessages.Print(response.Content.ReadAsStream(), TextWriter.Null, quiet: true);
        _images.Add(image);
    }

    public void AddFiles(FilesPart entry, Action<Stream> copy)
    {
        var files = FileSet.Parse(stack, entry.Pin) ?? throw new InvalidDataException($"{entry.Path} has no digest");
        var route = ProjectCalls.UploadFiles.PathOf(new(stack, files.Digest, $"{files.SizeBytes}"));
        Send($"the files of {entry.Path}", HttpMethod.Put, route, copy).Dispose();
    }

    /// <summary>A tag that stands for another image stays, because another stack may run it.</summary>
    public void TagImages()
    {
        foreach (var image in _images)
        {
            var (name, id) = (image.Name, image.ID);
            var path = new Filters().Add("reference", name).AppendTo(ClusterCalls.Images.Pattern);
            if (_client.Get<Gathered<ImageSummary>>(path).Items.TrueForAll(other => other.Id == id))
            {
                var parts = ImageParts.Split(name);
                _client.Post($"/images/{Query.Escape(id)}/tag?repo={Query.Escape(parts.Name)}&tag={Query.Escape(parts.Tag ?? "")}");
            }
            else if (!image.IsPinned)
            {
                invocation.Error.WriteLine($"warning: the tag {name} stays with another image, which tasks may get. The archive's is {id}");
            }
        }
    }

    /// <summary>Deletes the copies that were not installed.</summary>
    public void DiscardVolumes()
    {
        while (Volumes.TryDequeue(out var volume))
        {
            try
            {
                _client.Call(TransferCalls.Discard, new(volume.Name, volume.ID), _routes.To(volume.NodeID));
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
