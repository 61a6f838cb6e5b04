using SwarmNet.Compose;
using SwarmNet.Features.Projects;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>Which services, volumes and images one <c>down</c> means. Pure.</summary>
/// <param name="stack">The stack.</param>
/// <param name="files">Null if only the project's name was given.</param>
/// <param name="deployed">The stack's services and one-off commands.</param>
/// <param name="named">The services on the command line.</param>
internal sealed class DownScope(string stack, ComposeProject? files, List<ProjectService> deployed, IReadOnlyList<string> named)
{
    private readonly ProjectModel _model = ProjectModel.Of(files);

    public bool RemovesOrphans { get; init; }

    /// <summary>Whether the services of inactive profiles go too, unless services are named.</summary>
    public bool HasAllProfiles { get; init; }

    public List<ProjectService> Leaving => field ??= deployed.FindAll(IsLeaving);

    /// <summary>What stays, and would go with <see cref="RemovesOrphans"/>.</summary>
    public List<ProjectService> Orphans => [.. deployed.Except(Leaving).Where(service => IsMeant(service) || IsUndeclared(service))];

    /// <summary>The project's own named volumes that the services mount. The files count for more than what is deployed.</summary>
    public List<DeclaredVolume> Volumes => [.. Keys
        .SelectMany(key => !_model.Services.ContainsKey(key)
            ? Deployed(key).SelectMany(service => DeclaredVolume.Of(service.Container))
            : DeclaredVolume.Of(_model, stack, key))
        .Where(volume => !volume.IsExternal).DistinctBy(volume => volume.Name)];

    public VolumeSelection Selection => new(stack)
    {
        Services = [.. Keys.Select(NameOf)],
        Names = [.. Volumes.Where(volume => volume.IsOfNode).Select(volume => volume.Name)],
        External = [.. AllVolumes.Where(volume => volume.IsExternal).Select(volume => volume.Name).Distinct()],
        IsWhole = files is null && named.Count == 0,
    };

    private IEnumerable<DeclaredVolume> AllVolumes =>
        files is null ? deployed.SelectMany(service => DeclaredVolume.Of(service.Container)) : DeclaredVolume.All(_model, stack);

    /// <summary>The services that are meant, whether or not they are deployed.</summary>
    private IReadOnlyList<string> Keys => field ??= (files, named.Count) switch
    {
        (null, 0) => [.. deployed.Select(service => service.Key).Distinct()],
        (null, _) => WithDependants(),
        (_, 0) => HasAllProfiles ? files.DeclaredServices : files.SelectedServices,
        _ => named,
    };

    /// <summary>The names of the images that the project builds, and with <paramref name="takesAll"/> of those that it pulls.</summary>
    public IEnumerable<string> Images(bool takesAll) =>
        from key in Keys.Union(Leaving.Where(IsUndeclared).Select(service => service.Key))
        let service = _model.Services.GetValueOrDefault(key)
        let builtName = $"{stack}-{key}".ToLowerInvariant()
        let image = service is null
            ? Deployed(key).Select(one => one.Stored.Labels.ValueOf(StackLabels.Image)).FirstOrDefault(name => name.Length > 0)
            : service.Image
        select image is not null && (service?.Build is not null || (takesAll && Keys.Contains(key))) ? image : builtName;

    private bool IsLeaving(ProjectService service)
    {
        if (IsUndeclared(service))
        {
            return RemovesOrphans;
        }

        if (!service.IsOneOff)
        {
            return IsMeant(service);
        }

        // Unlike a container that has exited, a job that has ended would keep its networks in use.
        var hasEnded = service is { IsActive: false, Tasks.Count: > 0 };
        return hasEnded ? IsMeant(service) || RemovesOrphans || named.Count == 0 : IsMeant(service) && RemovesOrphans;
    }

    /// <summary>Compose takes a service's dependants along only when it has no files.</summary>
    private List<string> WithDependants()
    {
        List<string> keys = [.. named];
        for (var i = 0; i < keys.Count; i++)
        {
            var name = NameOf(keys[i]);
            var dependants = deployed.Where(service => service.Dependencies.Any(dependency => dependency.Service == name));
            keys.AddRange([.. dependants.Select(service => service.Key).Except(keys)]);
        }

        return keys;
    }

    private string NameOf(string key) => DeployedProject.NameOf(stack, key);

    private IEnumerable<ProjectService> Deployed(string key) => deployed.Where(service => NameOf(service.Key) == NameOf(key));

    private bool IsMeant(ProjectService service) => Keys.Select(NameOf).Contains(NameOf(service.Key));

    private bool IsUndeclared(ProjectService service) => files?.DeclaredServices.Contains(service.Key) == false;
}
