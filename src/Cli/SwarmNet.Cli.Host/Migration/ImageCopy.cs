using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Migration;

/// <summary>Copies Docker's tagged images, and those of its containers, one at a time so that a broken one stops no other.</summary>
internal sealed class ImageCopy(MigratingHost host, List<CarriedContainer>? carried)
{
    /// <summary>An image under one of its names.</summary>
    /// <param name="Name">A tag, or the reference with a digest or the ID under which a container uses it.</param>
    /// <param name="DockerId">Its ID in Docker. With the containerd image store that is not its ID here.</param>
    /// <param name="Bytes">Its size.</param>
    /// <param name="IsNeeded">Whether a running task or a carried container uses it.</param>
    public sealed record Image(string Name, string DockerId, long Bytes, bool IsNeeded)
    {
        public bool IsPinned => Name.Contains('@') || Name == DockerId;
    }

    public static ImageDetails? Inspect(EngineClient engine, string name) =>
        MigratingHost.Find(engine, $"/images/{name}/json").ReadOrNull<ImageDetails>();

    public List<Image> Missing(List<ContainerDetails> containers) => All(containers).FindAll(image => FindCopy(image) is null);

    /// <summary>Returns the IDs of the copies of pinned images, by their references.</summary>
    public Dictionary<string, string> Run(List<ContainerDetails> containers, Dictionary<string, string> earlier)
    {
        Dictionary<string, string> pinned = [];
        foreach (var image in All(containers))
        {
            try
            {
                var id = earlier.GetValueOrDefault(image.Name) is { } known && Inspect(host.Own, known) is not null ? known
                    : FindCopy(image) ?? Copy(image);
                if (image.IsPinned)
                {
                    pinned[image.Name] = id;
                }
            }
            catch (Exception e) when (e is EngineException or EngineUnreachableException or IOException)
            {
                host.Say(image.IsNeeded
                    ? throw new CliException($"The image {image.Name} could not be copied: {e.Message}. Pull it with \"swarm pull\".")
                    : $"  The image {image.Name}, which no task uses, could not be copied: {e.Message}");
            }
        }

        return pinned;
    }

    // The two image stores compute IDs differently, and the APIs list empty fields differently.
    private static string? Content(ImageDetails? image) => image is null ? null : string.Join(
        '\n',
        [
            .. image.RootFS.Layers ?? [], .. image.Config.Env ?? [], .. image.Config.Entrypoint ?? [], .. image.Config.Cmd ?? [],
            $"{PrettyTime.Parse(image.Created).UtcTicks}",
        ]);

    private List<Image> All(List<ContainerDetails> containers)
    {
        var needed = containers.Where(one => one.State.Running && ContainerCheck.TaskOf(one).Length > 0)
            .Select(one => one.Image).Concat(carried?.Select(one => one.DockerImage) ?? []).ToHashSet();
        var unnamed = (carried ?? []).Where(one => one.UsesImageById()).ToLookup(one => one.DockerImage, one => one.DockerImage);
        var pinned = containers.Where(one => one.Config.Image.Contains('@'))
            .ToLookup(one => one.Image, one => one.Config.Image);
        return
        [
            .. from image in host.Docker.GetAll<ImageSummary>("/images/json?all=1")
               let id = image.Id
               from name in image.RepoTags.Where(tag => !tag.AsSpan().ContainsAny('<', '@')).Union(pinned[id]).Union(unnamed[id])
               orderby name.Contains('@'), name
               select new Image(name, id, image.Size, needed.Contains(id)),
        ];
    }

    /// <summary>The ID of the image here; null if it has to be copied.</summary>
    private string? FindCopy(Image image)
    {
        var copy = Inspect(host.Own, image.Name);
        return image.IsPinned ? (copy ?? Inspect(host.Own, image.DockerId))?.Id.OrNull()
            : copy is not null && (copy.Id == image.DockerId || Content(copy) == Content(Inspect(host.Docker, image.DockerId)))
            ? copy.Id
            : null;
    }

    private string Copy(Image image)
    {
        using var saved =
            host.Docker.Send(HttpMethod.Get, $"/images/get?names={Query.Escape(image.IsPinned ? image.DockerId : image.Name)}");
        using var loaded = host.Own.SendStream("/images/load?quiet=1", saved.Content.ReadAsStream(), "application/x-tar");
        using var reader = new StreamReader(loaded.Content.ReadAsStream());
        var name = "";
        foreach (var line in reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            var message = Json.Parse(line).Read<ProgressMessage>();
            name = message.Error is { Length: > 0 } error ? throw new EngineException(500, error)
                : message.Stream.Trim() is var text && text.StartsWith("Loaded image", StringComparison.Ordinal)
                ? text.Split(' ')[^1]
                : name;
        }

        return name.Length > 0 ? host.Own.Get<ImageDetails>($"/images/{name}/json").Id
            : throw new EngineException(500, "Docker's archive is empty");
    }
}
