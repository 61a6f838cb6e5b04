using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.EngineApi.Swarm;
using Kind = SwarmNet.Protocol.ServiceChange.Types.Kind;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Features.Diagnostics.Why;

/// <summary>Not Docker's: why something stands as it does, and a service's history. Any manager answers from its own store, with or without a leader.</summary>
internal sealed class WhyRoutes(ISwarmNode node, Func<ClusterAccess> cluster, TimeProvider time)
{
    // RFC 1035 §2.3.4; it also bounds the search for similar names.
    private const int MaxName = 255;

    private IEnumerable<ApiRoute> All =>
    [
        WhyCalls.OfSwarm.Map((request, query) => ExplainAsync(request, new("", query.From, query.Type))),
        WhyCalls.OfName.Map(ExplainAsync),
        WhyCalls.History.Map((_, service) => ObjectLookup.Service(cluster().View, service).History.Select(Describe).ToList()),
    ];

    // A leader that is known to be missing is not waited for.
    public static IEnumerable<ApiRoute> Of(RouteContext api) => new WhyRoutes(api.Options.Node, api.Cluster, api.Options.Time).All.Select(
        route => route with { Decide = _ => Task.FromResult(api.Options.Node.Status.Error.Length > 0 ? RouteScope.Node : route.Scope) });

    private async Task<WhyAnswer> ExplainAsync(ApiRequest request, WhyTarget target)
    {
        var (view, name, type, from) = (cluster().View, target.Name, target.Type ?? "", target.From ?? "");
        var catchingUp = node.Manager is { } manager ? await manager.Membership.CatchingUpAsync(request.Aborted) : null;
        var explainer = new Explainer(view, time.GetUtcNow()) { CatchingUp = catchingUp };
        var explanation = (name, type, from) switch
        {
            _ when Math.Max(name.Length, from.Length) > MaxName => throw new ApiException(400, $"a name has at most {MaxName} characters"),
            ("", "", "") => explainer.OfSwarm(),
            ("", _, _) => throw new ApiException(400, "\"type\" and \"from\" need a name to ask about"),
            (_, _, "") => WhyLookup.Explain(view, explainer, name, type),
            (_, "", _) => explainer.OfName(name, WhyLookup.Service(view, from)),
            _ => throw new ApiException(400, "with \"from\" the name is a DNS name: leave \"type\" out"),
        };
        if (node.Manager?.DiskStall is { Length: > 0 } stall)
        {
            explanation = explanation.With(new Reason("this manager", "its disk stalls", stall));
        }
        else if (node.Status.Error is { Length: > 0 } problem)
        {
            explanation = explanation.With(new Reason("this manager", "answers from what it last knew, which may be out of date", problem.Split("desc = ", 2)[^1]));
        }

        return new()
        {
            Type = explanation.Type,
            ID = explanation.Id,
            Name = explanation.Name,
            Healthy = explanation.IsHealthy,
            Summary = explanation.Summary,
            Reasons = [.. explanation.Reasons.Select(Describe)],
        };
    }

    private static WhyReason Describe(Reason reason) => new()
    {
        Subject = reason.Subject,
        Text = reason.Text,
        Cure = reason.Remedy,
        Remedies = [.. reason.Remedies],
        Lines = [.. reason.Lines],
        Note = reason.IsNote,
        LogOf = reason.LogOf ?? "",
    };

    private static ListedChange Describe(ServiceChange change) => new()
    {
        Kind = change.Kind switch { Kind.Created => "created", Kind.Scaled => "scaled", Kind.RolledBack => "rolled back", _ => "updated" },
        At = change.At.ToTime(),
        EndedAt = change.EndedAt?.ToTime(),
        State = change switch
        {
            { State: State.UpdateRollbackStarted, Kind: not Kind.RolledBack } => "failed",
            { State: State.UpdateUpdating or State.UpdateRollbackStarted, EndedAt: not null } => "superseded",
            _ => Words.Of(change.State),
        },
        Message = change.Message,
        Image = change.Image,
        Replicas = change.HasReplicas ? change.Replicas : null,
        Changes = [.. change.Fields],
    };
}
