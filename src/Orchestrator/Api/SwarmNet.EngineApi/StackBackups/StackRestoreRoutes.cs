using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.EngineApi.Plans;
using SwarmNet.EngineApi.Projects;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.StackBackups;
using SwarmNet.Features.Volumes;
using SwarmNet.Protocol;
using static SwarmNet.EngineApi.Access.RouteRights;
using static SwarmNet.EngineApi.StackBackups.StackBackupRoutes;

namespace SwarmNet.EngineApi.StackBackups;

/// <summary>Not Docker's: the leader's part of <c>stack restore</c>, and of a staging copy's deployments.</summary>
internal sealed class StackRestoreRoutes(Func<ClusterAccess> cluster)
{
    private static readonly (string Kind, string List)[] s_kinds = [("network", "Networks"), ("secret", "Secrets"), ("config", "Configs")];

    public IEnumerable<ApiRoute> All =>
    [
        new("POST", "/swarmnet/stacks/{name}/plan-restore", PlanAsync),
        new("POST", "/swarmnet/stacks/{name}/record-copy", RecordCopyAsync),
        new("POST", "/swarmnet/stacks/{name}/check-copy", CheckCopyAsync, Deploy | Quiet),
    ];

    public static IEnumerable<ApiRoute> Of(RouteContext api) => ApiRoute.OfSwarm(new StackRestoreRoutes(api.Cluster).All);

    private static List<GoObject> ListOf(GoObject body, string name) => body.Objects(name, name) is { Count: <= PlanRoutes.MaxObjects } all
        ? all
        : throw new ApiException(400, $"{name} has at most {PlanRoutes.MaxObjects} entries");

    private static List<ServiceSpec> ServicesOf(GoObject body) => ListOf(body, "Services").ConvertAll(entry =>
        entry.Object("Spec", "ServiceSpec") is { } json && ServiceSpecJson.Read(json) is { Task.Container: not null } spec ? spec
        : throw new ApiException(400, "each entry of Services needs a Spec with a container"));

    private static List<ArchivedObject> ObjectsOf(GoObject body) =>
    [
        .. from kind in s_kinds
           from entry in ListOf(body, kind.List)
           select new ArchivedObject(kind.Kind, entry.String("Name"), new(entry.Map("Labels"))),
    ];

    /// <summary>Changes nothing. The body is an archive's manifest, and the answer's lists are in the same order.</summary>
    private async Task PlanAsync(ApiRequest request)
    {
        var body = await request.ReadObjectAsync("Manifest");
        var volumes = ListOf(body, "Volumes").ConvertAll(volume => new RestoredVolume(volume.String("Name"), volume.String("Node")));
        var stack = new StackState(cluster().View, request["name"]);
        var archive = new ArchivedStack(body.String("Stack"), ServicesOf(body), ObjectsOf(body), volumes)
        {
            Identities = IdentityRoutes.Read(body),
            Finished = body.Has("Finished") ? body.Strings("Finished") : null,
        };
        var plan = new RestorePlan(stack, archive, request.QueryBool("only-volumes"), request.QueryBool("drop-constraints"));
        await request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            json.WriteNumber("Basis", stack.Latest?.Number ?? 0);
            json.StringList("Existing", stack.Services.Select(service => service.Spec.Annotations.Name));
            json.StringList("Active", plan.Active);
            json.StringList("Warnings", plan.Warnings);
            IdentityRoutes.Write(json, plan.Identities);
            WriteObjects(json, "Services", plan.Services, spec => ServiceSpecJson.Write(json, "Spec", spec));
            foreach (var (kind, list) in s_kinds)
            {
                WriteObjects(json, list, plan.Objects.Where(one => one.Kind == kind), one =>
                {
                    json.WriteString("Name", one.Name);
                    json.Map("Labels", one.Labels);
                    json.TrueIfSet("IsShared", SharedObjects.IsShared(stack, kind, one.Name));
                });
            }

            WriteObjects(json, "Volumes", plan.Volumes, volume =>
            {
                json.WriteString("Name", volume.Name);
                json.StringIfAny("NodeID", volume.Node?.Id);
                json.StringIfAny("Node", volume.Node?.Description.Hostname);
                json.StringIfAny("LeftOn", volume.LeftOn);
                json.StringIfAny("LostOn", volume.Lost?.NodeName);
                json.TrueIfSet("Exists", volume.Exists);
            });
            json.WriteEndObject();
        });
    }

    /// <summary>The body is the manifest of the original's archive.</summary>
    private async Task RecordCopyAsync(ApiRequest request)
    {
        var body = await request.ReadObjectAsync("Manifest");
        var (original, remote) = (body.String("Stack"), StagingRules.RemoteStorageOf(ServicesOf(body)));
        if (original == "" || original == request["name"])
        {
            throw new ApiException(400, "Stack must name the original, which is another stack");
        }

        await StoreCommand.RunAsync(
            cluster().Control,
            transaction => BackupRecord.Change(transaction, request["name"], old => old with { CopyOf = original, RemoteStorage = remote }),
            request.Aborted);
        await request.WriteEmptyAsync(204);
    }

    private async Task CheckCopyAsync(ApiRequest request)
    {
        var (name, body) = (DeploymentRoutes.OwnStack(request), await request.ReadObjectAsync("CheckCopyRequest"));
        var view = cluster().View;
        var record = BackupRecord.Of(view, name);
        var conflicts = record.CopyOf is null ? [] : new StagingRules(new StackState(view, record.CopyOf), record)
            .Conflicts(ServicesOf(body), ObjectsOf(body).Select(one => (one.Kind, one.Name)).ToHashSet());
        await request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            json.StringIfAny("CopyOf", record.CopyOf);
            json.StringList("Conflicts", conflicts);
            json.WriteEndObject();
        });
    }
}
