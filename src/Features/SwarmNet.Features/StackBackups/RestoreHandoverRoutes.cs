using System.Text.Json;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.EngineApi.Access;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Identities;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Features.StackBackups;

/// <summary>Not Docker's: a client hands a restore over to the leader, and follows it.</summary>
internal sealed class RestoreHandoverRoutes(RouteContext api, ApiRequest request, string stack)
{
    private const int MaxIdLength = 64;

    private readonly ClusterAccess _cluster = api.Cluster();

    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
    [
        BackupCalls.HandOverRestore.Map(async (request, pause, body) =>
            await new RestoreHandoverRoutes(api, request, pause.Name).HandoverOf(body, pause.Id).RunAsync(request.Aborted)),
        BackupCalls.CheckRestore.Map(async (request, stack, body) =>
            await new RestoreHandoverRoutes(api, request, stack).HandoverOf(body, pauseId: "check").CheckAsync(request.Aborted)),
        BackupCalls.FindRestore.Map((request, stack) => new RestoreHandoverRoutes(api, request, stack).Show()),
        BackupCalls.EndRestore.Map((request, target) => new RestoreHandoverRoutes(api, request, target.Name).EndAsync(target)),
    ];

    private static DeployedService MemberOf(JsonElement json, RestoreRequest body)
    {
        var spec = json.AsService();
        var login = body.RegistryAuth.GetValueOrDefault(spec.Annotations.Name, "");
        spec.Task.Container.PullOptions = login.Length > 0 ? new() { RegistryAuth = login } : null;
        return new() { Spec = spec, IsJob = body.Finished.Contains(spec.Annotations.Name) };
    }

    private RestoreHandover HandoverOf(RestoreRequest body, string pauseId)
    {
        var volumes = RequestLimits.Limited(body.Volumes).ConvertAll(volume => volume with { Replaced = null });
        if (volumes.Exists(one => !VolumeUse.IsName(one.Name) || one.ID.Length > MaxIdLength)
            || volumes.DistinctBy(one => one.Name).Count() < volumes.Count)
        {
            throw new ApiException(400, $"each entry of Volumes needs a Name of its own, and an ID of at most {MaxIdLength} characters");
        }

        var status = new RestoreStatus { ID = pauseId, Volumes = volumes };
        return new(_cluster.Store, api.AskNode, OrderOf(body), status, body.Basis)
        {
            MixedInArchive = body.MixedVolumes?.Renamed(name => volumes.Find(volume => volume.Name == name)?.Name),
        };
    }

    /// <summary>The ID is empty if the stack has no restore on record.</summary>
    private RestoreStatus Show()
    {
        var status = RestoreRecord.Of(_cluster.View, stack)?.Status ?? new() { State = RestoreState.Done };
        return status with { MixedVolumes = GivenUpRestores.Of(_cluster.View, stack) };
    }

    private async Task<RestoreStatus> EndAsync(EndRestoreTarget target)
    {
        if (target.AcceptMixedVolumes)
        {
            var own = DeploymentRoutes.OwnStack(request);
            await StoreCommand.RunAsync(new(_cluster.Store), transaction => GivenUpRestores.Accept(transaction, own), request.Aborted);
            return Show();
        }

        if (new StackState(_cluster.View, DeploymentRoutes.OwnStack(request)).Services.Count > 0)
        {
            throw new ApiException(400, $"stack {stack} has services, which could start on half of its restore: remove them first");
        }

        if (RestoreRecord.Open(_cluster.View, stack) is { } restore)
        {
            await new RestoreFinisher(_cluster.Store, api.AskNode, restore).AbandonAsync(request.Aborted);
        }

        return Show();
    }

    private RestoreOrder OrderOf(RestoreRequest body)
    {
        var deployment = new DeploymentRecord
        {
            Stack = stack,
            Author = ForwardedCaller.NameOf(request),
            RestoredFrom = body.CreatedAt.ToTimestamp(),
            Project = body.Project.Length > 0 ? ProjectRecords.Parse(body.Project) : null,
            Services = { RequestLimits.Limited(body.Services).Select(json => MemberOf(json, body)) },
        };
        return new(deployment)
        {
            Identities = IdentityRoutes.Read(body.Identities).ConvertAll(identity => new ServiceIdentity(identity) { Stack = stack }),
            Tunnels = RequestLimits.Limited(body.Tunnels),
            Networks = RequestLimits.Limited(body.Networks).ConvertAll(json => NetworkJson.Read(json.AsObject("NetworkCreateRequest"))),
            Secrets = RequestLimits.Limited(body.Secrets).ConvertAll(json => SecretJson.ReadSecret(json.AsObject("SecretSpec"))),
            Configs = RequestLimits.Limited(body.Configs).ConvertAll(json => SecretJson.ReadConfig(json.AsObject("ConfigSpec"))),
        };
    }
}
