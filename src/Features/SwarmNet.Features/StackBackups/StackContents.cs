using SwarmNet.Features.Dependencies;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Identities;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Files;
using SwarmNet.Manager.Identities;

namespace SwarmNet.Features.StackBackups;

/// <summary>What a backup has of a stack beside its volumes. Objects refer to each other by name, and not by ID. Pure.</summary>
internal sealed class StackContents
{
    // A deployment also writes its record, and removes old ones. A restore may remove each service and create it again.
    private const int MaxServices = (StoreTransaction.MaxActions / 2) - 5;

    private readonly StackState _stack;
    private readonly List<ServiceSpec> _specs;

    /// <exception cref="ApiException">No restore could deploy the stack.</exception>
    public StackContents(StackState stack)
    {
        _stack = stack;
        _specs = [.. stack.Services.Select(ServedSpec).OrderBy(spec => spec.Annotations.Name, StringComparer.Ordinal)];
        Project = ProjectRecords.Current(stack);
        Project?.Services.Clear();
        if (_specs.Count > MaxServices
            || _specs.Sum(spec => spec.CalculateSize()) + (Project?.CalculateSize() ?? 0) > DeploymentHistory.MaxRecordBytes)
        {
            var limit = $"{MaxServices} services and {Wording.Bytes(DeploymentHistory.MaxRecordBytes)} of specifications";
            throw new ApiException(413, $"a backup takes a stack of at most {limit}: divide {stack.Name}");
        }
    }

    public ProjectRecord? Project { get; }

    public IEnumerable<ServiceSpec> Services => _specs.Select(Portable);

    /// <summary>The data of a service that is down needs its names too.</summary>
    public IEnumerable<ServiceIdentity> Identities =>
        _stack.Services.Where(IdentityRules.IsRecorded).Select(service => ServiceIdentities.Current(View, service))
            .Concat(IdentityRecords.OfStack(View, _stack.Name).Where(identity => _stack.Find(identity.Service) is null));

    public IEnumerable<Network> Networks => _specs.SelectMany(NetworkRules.Attachments).Select(one => one.Target).Distinct()
        .Select(View.Networks.Get).OfType<Network>().Where(network => !NetworkRules.IsPredefined(network));

    /// <summary>The secrets and configs. One that services use has the version that they have, under the name by which they ask.</summary>
    public IEnumerable<(string Name, StoredFile File)> Files => Referenced.OrderByDescending(one => one.File.Number)
        .Concat(StoredFile.All(View)
            .Where(file => !file.IsSuperseded && file.Annotations.Labels.GetValueOrDefault(StoreView.StackLabel) == _stack.Name)
            .Select(file => (file.Annotations.Name, File: file)))
        .DistinctBy(one => (one.File.Kind, one.Name)).OrderBy(one => one.Name, StringComparer.Ordinal);

    /// <summary>The project's mounted files, each with its path in the project, or else in a container.</summary>
    public IEnumerable<(string Path, FileSet Set, bool IsWritable)> FileSets => (Project?.Paths ?? [])
        .Where(path => !path.IsWritable).Select(path => (path.Path, Set: FileSet.Of(_stack.Name, path), false))
        .Concat(_specs.SelectMany(spec => FileSetLabel.Of(spec.Annotations, spec.Task.Container))
            .Select(entry => (Path: entry.Key, Set: entry.Value, !entry.Key.StartsWith('/'))))
        .DistinctBy(one => one.Set);

    public IEnumerable<string> Warnings =>
    [
        .. _specs.Count == 0 ? [$"{_stack.Name} is down, so the archive has its data, but no services"] : Array.Empty<string>(),
        .. _stack.Services.Where(service => service.IsOnHold())
            .Select(service => $"the update of {service.Spec.Annotations.Name} is waiting, so the archive has the version that runs"),
        .. Referenced.DistinctBy(one => one.File.Id).CountBy(one => $"{one.File.Kind} {one.Name}").Where(versions => versions.Value > 1)
            .Select(versions => $"services have different versions of the {versions.Key}, and the archive has only the newest"),
    ];

    private StoreView View => _stack.View;

    private IEnumerable<(string Name, StoredFile File)> Referenced => _specs.Select(spec => spec.Task.Container).SelectMany(container =>
        container.Secrets.Select(one => (one.SecretName, StoredFile.Of(View.Secrets.Get(one.SecretId))!))
            .Concat(container.Configs.Select(one => (one.ConfigName, StoredFile.Of(View.Configs.Get(one.ConfigId))!))));

    /// <summary>The version that has written the data.</summary>
    public static ServiceSpec ServedSpec(Service service) => service.IsOnHold() ? service.PreviousSpec : service.Spec;

    private ServiceSpec Portable(ServiceSpec stored)
    {
        var spec = stored.Clone();
        var service = _stack.Find(spec.Annotations.Name)!;
        if (StackPause.Of(View, service) is not null || StopMarks.IsLeftFinished(service))
        {
            spec.Annotations.Labels.Remove(KnownLabels.Stopped.Name);
        }

        spec.Networks.Clear();
        spec.Task.Networks.Clear();
        spec.Task.Networks.AddRange(NetworkRules.Attachments(stored)
            .Select(one => new NetworkAttachmentConfig(one) { Target = View.Networks.Get(one.Target)!.Spec.Annotations.Name }));
        spec.Task.Container.PullOptions = null;
        spec.Task.Container.Secrets.ToList().ForEach(secret => secret.SecretId = "");
        spec.Task.Container.Configs.ToList().ForEach(config => config.ConfigId = "");
        return spec;
    }
}
