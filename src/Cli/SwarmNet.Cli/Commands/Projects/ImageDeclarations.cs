using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Specs;
using SwarmNet.EngineApi;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Finds the volumes or ports that a service's image declares, without pulling it. Throws <see cref="EngineException"/>.</summary>
internal sealed class ImageDeclarations(
    ProjectDraft draft, Func<DockerOCIImageConfig, IEnumerable<string>?> keysOf, Call<RegistryImage, None, List<string>> inRegistry)
{
    public static ImageDeclarations Volumes(ProjectDraft draft) => new(draft, config => config.Volumes?.Keys, ProjectCalls.ImageVolumes);

    public static ImageDeclarations Ports(ProjectDraft draft) => new(draft, config => config.ExposedPorts?.Keys, ProjectCalls.ImagePorts);

    /// <summary>Asks the manager, then the registry, and then the other nodes.</summary>
    public List<string> Of(ServiceSpec service)
    {
        var container = SpecParts.ContainerOf(service);
        var image = container.Image!;
        var id = Protocol.LocalImage.Of(image, container.Labels)?.Id ?? KnownLabels.BuiltImage.TextIn(container.Labels);
        if (Find($"/images/{id ?? image}/json") is { Exists: true } own)
        {
            return KeysOf(own);
        }

        try
        {
            return id is null ? InRegistry(service, image) : OnOtherNode(image, id) ?? throw new EngineException(404, "it has none");
        }
        catch (EngineException) when (id is null && OnOtherNode(image, id) is { } keys)
        {
            return keys;
        }
    }

    private List<string> KeysOf(Json image) => [.. keysOf(image.Read<ImageDetails>().Config) ?? []];

    private List<string> InRegistry(ServiceSpec service, string image)
    {
        // The manager's own platform serves if the image has several.
        var platform = service.TaskTemplate!.Placement?.Platforms is [{ Architecture.Length: > 0 } only]
            ? $"linux/{only.Architecture}" : "";
        var login = RegistryAuth.Headers(draft.Invocation.Context.EngineChoice.Config, image);
        return draft.Client.Call(inRegistry, new(image, platform), new CallOptions(Headers: login));
    }

    private List<string>? OnOtherNode(string image, string? id)
    {
        var (name, _, digest) = ImageParts.Split(image);
        var listed = Find(ClusterCalls.Images.Pattern).Read<Gathered<ImageSummary>>().Items.Find(one => id is not null
            ? one.Id == id
            : digest is null ? one.RepoTags.Contains(image) : one.RepoDigests.Contains($"{name}@{digest}"));
        return listed is not null
            && Find(ClusterCalls.AtNode(listed.NodeID, $"/images/{listed.Id}/json")) is { Exists: true } found
            ? KeysOf(found)
            : null;
    }

    private Json Find(string path)
    {
        try
        {
            return draft.Client.Get(path);
        }
        catch (EngineException)
        {
            return Json.Absent;
        }
    }
}
