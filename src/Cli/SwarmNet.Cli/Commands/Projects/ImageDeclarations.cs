using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Specs;
using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Finds the volumes or ports that a service's image declares, without pulling it. Throws <see cref="EngineException"/>.</summary>
internal sealed class ImageDeclarations(ProjectDraft draft, Func<DockerOCIImageConfig, IEnumerable<string>?> keysOf, string route)
{
    public static ImageDeclarations Volumes(ProjectDraft draft) => new(draft, config => config.Volumes?.Keys, "volumes");

    public static ImageDeclarations Ports(ProjectDraft draft) => new(draft, config => config.ExposedPorts?.Keys, "ports");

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
        return draft.Client.Get($"/swarmnet/distribution/{image}/{route}?platform={Query.Escape(platform)}", login)
            .Items().ConvertAll(key => key.Text());
    }

    private List<string>? OnOtherNode(string image, string? id)
    {
        var (name, _, digest) = ImageParts.Split(image);
        var listed = Find("/swarmnet/cluster/images").Items("Items").Find(one => id is not null
            ? one.Text("Id") == id
            : one.Items(digest is null ? "RepoTags" : "RepoDigests")
                .Exists(known => known.Text() == (digest is null ? image : $"{name}@{digest}")));
        return listed is not null
            && Find($"/swarmnet/nodes/{listed.Text("NodeID")}/api/images/{listed.Text("Id")}/json") is { Exists: true } found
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
