using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Identities;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Features.StackBackups;

/// <summary>Not Docker's: the leader's part of <c>stack restore</c>, and of a staging copy's deployments.</summary>
internal sealed class StackRestoreRoutes(Func<ClusterAccess> cluster)
{
    private IEnumerable<ApiRoute> All =>
    [
        BackupCalls.PlanRestore.Map((_, target, body) => Plan(target, body)),
        BackupCalls.RecordCopy.Map(RecordCopyAsync),
        BackupCalls.CheckCopy.Map((request, _, body) => CheckCopy(DeploymentRoutes.OwnStack(request), body)),
    ];

    public static IEnumerable<ApiRoute> Of(RouteContext api) => new StackRestoreRoutes(api.Cluster).All;

    private static List<ServiceSpec> ServicesOf(StackManifest body) =>
        RequestLimits.Limited(body.Services).ConvertAll(entry => entry.Spec.AsService());

    private static List<ArchivedObject> ObjectsOf(StackManifest body) =>
    [
        .. RequestLimits.Limited(body.Networks).Select(network => network.AsObject("Network"))
            .Select(network => new ArchivedObject("network", network.String("Name"), new(network.Map("Labels")))),
        .. RequestLimits.Limited(body.Secrets).Select(secret => new ArchivedObject("secret", secret.Name, secret.Labels)),
        .. RequestLimits.Limited(body.Configs).Select(config => new ArchivedObject("config", config.Name, config.Labels)),
    ];

    private PlannedRestore Plan(RestoreTarget target, StackManifest body)
    {
        var volumes = RequestLimits.Limited(body.Volumes).ConvertAll(volume => new RestoredVolume(volume.Name, volume.Node));
        var stack = new StackState(cluster().View, target.Name);
        var unfinished = RestoreRecord.Open(stack.View, stack.Name);
        var archive = new ArchivedStack(body.Stack, ServicesOf(body), ObjectsOf(body), volumes)
        {
            Identities = IdentityRoutes.Read(body.Identities),
            Finished = body.Finished,
            Excluded = body.Excluded,
            Tunnels = RequestLimits.Limited(body.Tunnels),
        };
        var plan = new RestorePlan(stack, archive, target.OnlyVolumes, target.DropConstraints);
        var objects = plan.Objects.ToLookup(
            one => one.Kind, one => new PlannedObject(one.Name, one.Labels, SharedObjects.IsShared(stack, one.Kind, one.Name)));
        return new()
        {
            Basis = stack.Latest?.Number ?? 0,
            Existing = stack.Services.ConvertAll(service => service.Spec.Annotations.Name),
            Active = plan.Active,
            Finished = plan.Finished,
            PortDonors = plan.PortDonors,
            TakesOver = unfinished is not null || GivenUpRestores.Of(stack.View, stack.Name) is not null,
            Warnings = plan.Warnings,
            Identities = IdentityRoutes.Write(plan.Identities),
            Tunnels = plan.Tunnels,
            Services = plan.Services.ConvertAll(TypedBodies.EntryOf),
            Networks = [.. objects["network"]],
            Secrets = [.. objects["secret"]],
            Configs = [.. objects["config"]],
            Volumes = plan.Volumes.ConvertAll(one =>
                new PlannedVolume(one.Name, one.Node?.Id, one.Node?.Description.Hostname, one.LeftOn, one.Lost?.NodeName, one.Exists)),
        };
    }

    /// <summary>The body is the manifest of the original's archive.</summary>
    private async Task RecordCopyAsync(ApiRequest request, string name, StackManifest body)
    {
        var (original, services, identities) = (body.Stack, ServicesOf(body), IdentityRoutes.Read(body.Identities));
        if (original == "" || original == name)
        {
            throw new ApiException(400, "Stack must name the original, which is another stack");
        }

        await StoreCommand.RunAsync(
            cluster().Control,
            transaction => BackupRecord.Change(transaction, name, old => old.AsCopyOf(original, services, identities)),
            request.Aborted);
    }

    private CopyCheck CheckCopy(string name, StackManifest body)
    {
        var view = cluster().View;
        var record = BackupRecord.Of(view, name);
        var conflicts = record.CopyOf is null ? [] : new StagingRules(new StackState(view, record.CopyOf), record)
            .Conflicts(ServicesOf(body), ObjectsOf(body).Select(one => (one.Kind, one.Name)).ToHashSet());
        return new() { CopyOf = record.CopyOf, Conflicts = [.. conflicts] };
    }
}
