using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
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

    public static Json Inspect(EngineClient engine, string name) => MigratingHost.Find(engine, $"/images/{name}/json");

    public List<Image> Missing(List<Json> containers) => All(containers).FindAll(image => FindCopy(image) is null);

    /// <summary>Returns the IDs of the copies of pinned images, by their references.</summary>
    public Dictionary<string, string> Run(List<Json> containers, Dictionary<string, string> earlier)
    {
        Dictionary<string, string> pinned = [];
        foreach (var image in All(containers))
        {
            try
            {
                var id = earlier.GetValueOrDefault(image.Name) is { } known && Inspect(host.Own, known).Exists ? known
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
    private static string Content(Json image) => string.Join(
        '\n',
        image.Items("RootFS", "Layers").Concat(image.Items("Config", "Env")).Concat(image.Items("Config", "Entrypoint"))
            .Concat(image.Items("Config", "Cmd")).Select(item => item.Text()).Append($"{image.Time("Created").UtcTicks}"));

    private List<Image> All(List<Json> containers)
    {
        var needed = containers.Where(one => one.IsTrue("State", "Running") && ContainerCheck.TaskOf(one).Length > 0)
            .Select(one => one.Text("Image")).Concat(carried?.Select(one => one.DockerImage) ?? []).ToHashSet();
        var unnamed = (carried ?? []).Where(one => one.UsesImageById()).ToLookup(one => one.DockerImage, one => one.DockerImage);
        var pinned = containers.Where(one => one.Text("Config", "Image").Contains('@'))
            .ToLookup(one => one.Text("Image"), one => one.Text("Config", "Image"));
        return
        [
            .. from image in host.Docker.Get("/images/json?all=1").Items()
               let id = image.Text("Id")
               from name in
                   image.Items("RepoTags").Select(tag => tag.Text()).Where(tag => !tag.AsSpan().ContainsAny('<', '@')).Union(pinned[id])
                       .Union(unnamed[id])
               orderby name.Contains('@'), name
               select new Image(name, id, image.Number("Size"), needed.Contains(id)),
        ];
    }

    /// <summary>The ID of the image here; null if it has to be copied.</summary>
    private string? FindCopy(Image image)
    {
        var copy = Inspect(host.Own, image.Name);
        return image.IsPinned ? (copy.Exists ? copy : Inspect(host.Own, image.DockerId)).Text("Id") is { Length: > 0 } id ? id : null
            : copy.Exists && (copy.Text("Id") == image.DockerId || Content(copy) == Content(Inspect(host.Docker, image.DockerId)))
            ? copy.Text("Id")
            : null;
    }

    private string Copy(Image image)
    {
        using var saved =
            host.Docker.Send(HttpMethod.Get, $"/images/get?names={Query.Escape(image.IsPinned ? image.DockerId : image.Name)}");
        using var loaded = host.Own.SendStream("/images/load?quiet=1", saved.Content.ReadAsStream(), "application/x-tar");
        using var reader = new StreamReader(loaded.Content.ReadAsStream());
        var name = "";
        foreach (var message in reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(Json.Parse))
        {
            name = message.Text("error") is { Length: > 0 } error ? throw new EngineException(500, error)
                : message.Text("stream").Trim() is var text && text.StartsWith("Loaded image", StringComparison.Ordinal)
                ? text.Split(' ')[^1]
                : name;
        }

        return name.Length > 0 ? host.Own.Get($"/images/{name}/json").Text("Id")
            : throw new EngineException(500, "Docker's archive is empty");
    }
}
