using Google.Protobuf;
using SwarmNet.EngineApi.Access;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.HealthChecks;
using SwarmNet.Manager.History;

namespace SwarmNet.Features.Deployments;

/// <summary>Not Docker's: a stack's deployments, their history, and its rollback.</summary>
internal sealed class DeploymentRoutes(Func<ClusterAccess> cluster, ServiceRoutes services, NetworkRoutes networks, TimeProvider time)
{
    public static IEnumerable<ApiRoute> Of(RouteContext api)
    {
        var routes = new DeploymentRoutes(api.Cluster, new ServiceRoutes(api), NetworkRoutes.For(api), api.Options.Time);
        return
        [
            DeploymentCalls.List.Map((_, stack) => List(new StackState(api.Cluster().View, stack), api.Options.Time.GetUtcNow())),
            DeploymentCalls.Turn.Map((request, _, body) => routes.Turn(OwnStack(request), body)),
            DeploymentCalls.Create.Map((request, _, body) => routes.DeployAsync(request, OwnStack(request), body)),
            DeploymentCalls.RollBack.Map(async (request, _, body) => Describe(await routes.DeployerFor(request)
                .RollBackAsync(OwnStack(request), ReadRollback(body), routes.ReadTurn(body), request.Aborted))),
            DeploymentCalls.PlanRollback.Map((request, _, body) => routes.PlanRollback(OwnStack(request), body)),
            DeploymentCalls.ConfirmRollback.Map((request, _, body) =>
                routes.DeployerFor(request).ConfirmAsync(OwnStack(request), body.Number, request.Aborted)),
        ];
    }

    /// <summary>The stack that the caller is about to change.</summary>
    public static string OwnStack(ApiRequest request) =>
        request.Caller.IsAdmin || request.Caller.Grant?.Stacks.Contains(request["name"]) == true
            ? request["name"]
            : throw request.Caller.Refusal($"deploy the stack {request["name"]}", "admin, or a grant for that stack");

    /// <summary>Shows only stored outcomes. Another command could still change one that the leader has yet to store.</summary>
    public static List<ListedDeployment> List(StackState stack, DateTimeOffset now)
    {
        if (stack.Latest is not { } stored)
        {
            return [];
        }

        var judge = new DeploymentJudge(stack, now);
        var judged = judge.Latest()!;
        var isStored = DeploymentJudge.HaveSameVerdicts(judged, stored);
        var warnings = stack.Services.SelectMany(service => CheckWarnings.Of(stack.View, service, withPublished: true))
            .Concat(stack.Services.SelectMany(service => SlotJudge.CrashLoopOf(stack.View, service, now)));
        var mixed = new MixedRelease(stack).Explain();
        return
        [
            .. stack.Records[..^1].Select(Describe),
            Describe(stored) with
            {
                Message = UntriedVersions.Message(stored) ?? (isStored ? judged.Message : stored.Message),
                Moving = DeploymentTurn.IsMoving(stack, judged, now),
                Concluding = !isStored || judged.IsReturning
                    || (judged.Outcome == DeploymentRecord.Types.Outcome.Failed && judge.IsWaiting),
                Mixed = mixed is null ? null : $"{mixed.Subject}: {mixed.Text}\n  -> {mixed.Remedy}",
                Warnings = [.. warnings.Select(reason => $"{reason.Subject}: {reason.Text}; {reason.Remedy}")],
            },
        ];
    }

    private static List<string> CheckNames(List<string> names)
    {
        if (names.Count > RequestLimits.MaxObjects || names.Distinct(StringComparer.OrdinalIgnoreCase).Count() < names.Count)
        {
            throw new ApiException(400, $"a deployment names at most {RequestLimits.MaxObjects} services, and each of them once");
        }

        return names;
    }

    private static ProjectRecord? ReadProject(CommitRequest body) => body.Project is null ? null : ProjectRecords.Parse(body.Project);

    private static string? ReadPause(CommitRequest body) => body.Pause.Length > 0 ? body.Pause : null;

    private static StackRollback ReadRollback(RollbackRequest body) => new(body.Number, body.Prune, body.LiftProtections)
    {
        Project = ReadProject(body),
        Basis = body.Basis,
        Recreated = CheckNames(body.RecreateServices),
        Pause = ReadPause(body),
        Confirms = body.Confirms,
        RestoresSecrets = body.OldSecrets,
    };

    private static CommitAnswer Describe(DeploymentResult result) => new()
    {
        Number = (long)result.Record.Number,
        RollbackTo = (long)result.RollbackTo,
        HadEnded = result.Record.Outcome != DeploymentRecord.Types.Outcome.Running ? true : null,
        Steps = result.Steps.ConvertAll(step => new ServiceStep(step.Name, step.Id, step.Action)),
        Notes = result.Notes,
    };

    private static ListedDeployment Describe(DeploymentRecord record) => new()
    {
        Number = (long)record.Number,
        Author = record.Author,
        RollbackTo = (long)record.RollbackTo,
        RestoredFrom = record.RestoredFrom?.ToTime(),
        Rotates = record.Rotation is { } rotation ? $"{rotation.Kind} {rotation.Name}" : null,
        StartedAt = record.StartedAt.ToTime(),
        EndedAt = record.EndedAt?.ToTime(),
        Outcome = record.Outcome.ToString().ToLowerInvariant(),
        Message = UntriedVersions.Message(record) ?? record.Message,
        Services = [.. record.Services.Select(member => Describe(member, member.Spec.Task.Container ?? new()))],
    };

    private static DeploymentMember Describe(DeployedService member, ContainerSpec container) => new()
    {
        Name = member.Spec.Annotations.Name,
        Image = container.Image,
        Deployed = !member.IsBystander,
        SecretIDs = [.. container.Secrets.Select(secret => secret.SecretId)],
        ConfigIDs = [.. container.Configs.Select(config => config.ConfigId)],
        Fault = member.Fault == DeployedService.Types.Fault.None ? null : member.Fault.ToString(),
        Message = member.Message.Length == 0 ? null : member.Message,
    };

    private static IEnumerable<RollbackStep> StepsOf(StackState stack, DeploymentOrder order)
    {
        foreach (var name in order.Removals)
        {
            yield return new() { Name = name, Action = "remove" };
        }

        foreach (var (name, version, spec) in order.Services)
        {
            var step = new RollbackStep { Name = name, Action = "create", Image = spec!.Task.Container?.Image ?? "" };
            if (version > 0 && stack.Find(name) is { } stored)
            {
                var isSame = DeploymentHistory.AreEqual(stored.Spec, spec);
                step.Action = isSame ? "none" : "update";
                step.Fields = isSame ? [] : ChangedFields.Between(stored.Spec, spec);
            }

            yield return step;
        }
    }

    private TurnAnswer Turn(string name, TurnRequest body)
    {
        var (stack, changed) = (new StackState(cluster().View, name), CheckNames(body.Changed));
        var turn = ReadTurn(body);
        var obstacle = turn.Hold(stack) ?? turn.Obstacle(stack, changed, time.GetUtcNow());

        // The restore that the deployment waits for may repair the volumes.
        var mixed = RestoreRecord.Open(stack.View, stack.Name) is null ? GivenUpRestores.Of(stack.View, stack.Name) : null;
        return new()
        {
            After = stack.Latest?.Number ?? 0,
            RequestedAt = time.GetUtcNow().ToUnixTimeMilliseconds(),
            Obstacle = obstacle ?? "",
            AwaitedChoice = mixed is null ? null : GivenUpRestores.Refusal(stack.Name, mixed).Message,
        };
    }

    private async Task<CommitAnswer> DeployAsync(ApiRequest request, string name, DeployRequest body)
    {
        var (entries, removals) = (body.Services, body.RemoveServices);
        if (body.Rotate.Length > 0)
        {
            return entries.Count + removals.Count == 0
                ? Describe(await DeployerFor(request).RotateAsync(name, new(body.Rotate), ReadTurn(body), request.Aborted))
                : throw new ApiException(400, "a deployment with Rotate names no service");
        }

        // As in a plan, a service may be removed and created again.
        var created = entries.Where(entry => entry.Version == 0).Select(entry => entry.Name);
        CheckNames(removals);
        CheckNames([.. entries.Select(entry => entry.Name), .. removals.Except(created)]);
        if (entries.Count == 0)
        {
            throw new ApiException(400, "a deployment needs at least one entry in Services");
        }

        var order = new DeploymentOrder(entries.ConvertAll(entry => ReadService(request, entry)), removals)
        {
            Project = ReadProject(body),
            Basis = body.Basis,
            Recreated = CheckNames(body.RecreateServices),
            RecreatedNetworks = ReadNetworks(body),
            Pause = ReadPause(body),
        };
        return Describe(await DeployerFor(request).DeployAsync(name, order, ReadTurn(body), request.Aborted));
    }

    private List<NetworkSpec> ReadNetworks(DeployRequest body) => RequestLimits.Limited(body.RecreateNetworks)
        .ConvertAll(network => network.AsObject("NetworkCreateRequest"))
        .ConvertAll(network => networks.ReadSwarmSpec(network)
            ?? throw new ApiException(400, $"network {network.String("Name")} would be on one host only: give it the scope swarm"));

    private RollbackPreview PlanRollback(string name, RollbackRequest body)
    {
        var stack = new StackState(cluster().View, name);
        var order = (ReadRollback(body) with { Basis = stack.Latest?.Number }).Plan(stack, time.GetUtcNow());
        var project = ProjectRecords.Returning(stack, stack.Records.First(record => record.Number == order.RollbackTo));
        return new()
        {
            RollbackTo = order.RollbackTo,
            Basis = order.Basis ?? 0,
            Project = project?.ToByteArray() ?? [],
            Steps = body.ListsSteps ? [.. StepsOf(stack, order)] : null,
            Notes = body.ListsSteps ? [.. order.Notes] : null,
        };
    }

    private Deployer DeployerFor(ApiRequest request) => new(cluster().Store, ForwardedCaller.NameOf(request), request.Caller.Admission);

    private ServiceOrder ReadService(ApiRequest request, ServiceToDeploy entry)
    {
        var spec = entry.Spec?.AsObject("ServiceSpec") is { } body
            ? services.ReadResolved(request, body, cluster().View, entry.RegistryAuth ?? "")
            : null;
        return spec is null || spec.Annotations.Name == entry.Name
            ? new(entry.Name, entry.Version, spec)
            : throw new ApiException(400, "each entry of Services must have the same Name as its Spec");
    }

    private DeploymentTurn ReadTurn(QueuedRequest body)
    {
        var waits = body.WaitFor switch
        {
            null or "" or QueuedRequest.Migrations => TurnWait.Migrations,
            QueuedRequest.Rollout => TurnWait.Rollout,
            QueuedRequest.Nothing => TurnWait.Nothing,
            _ => throw new ApiException(400, "WaitFor must be migrations, rollout or nothing"),
        };

        // A time in the future would overtake commands that begin later.
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        var requestedAt = DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(body.RequestedAt ?? now, 0, now));
        return new(waits, body.After ?? ulong.MaxValue, requestedAt);
    }
}
