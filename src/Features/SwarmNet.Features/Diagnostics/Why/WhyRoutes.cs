using System.Text.Json;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.EngineApi.Swarm;
using Kind = SwarmNet.Protocol.ServiceChange.Types.Kind;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;
using static SwarmNet.EngineApi.Access.RouteRights;

namespace SwarmNet.Features.Diagnostics.Why;

/// <summary>Not Docker's: why something stands as it does, and a service's history. Any manager answers from its own store, with or without a leader.</summary>
internal sealed class WhyRoutes(ISwarmNode node, Func<ClusterAccess> cluster, TimeProvider time)
{
    // RFC 1035 §2.3.4; it also bounds the search for similar names.
    private const int MaxName = 255;

    public IEnumerable<ApiRoute> All =>
    [
        new("GET", "/swarmnet/why", request => ExplainAsync(request, ""), Everybody | Quiet) { Decide = ScopeAsync },
        new("GET", "/swarmnet/why/{name}", request => ExplainAsync(request, request["name"]), Everybody | Quiet) { Decide = ScopeAsync },
        new("GET", "/swarmnet/services/{id}/history", HistoryAsync, Everybody | Quiet) { Decide = ScopeAsync },
    ];

    public static IEnumerable<ApiRoute> Of(RouteContext api) => new WhyRoutes(api.Options.Node, api.Cluster, api.Options.Time).All;

    private Task HistoryAsync(ApiRequest request) =>
        request.WriteListAsync(ObjectLookup.Service(cluster().View, request["id"]).History, Write);

    // A leader that is known to be missing is not waited for.
    private Task<RouteScope> ScopeAsync(ApiRequest _) => Task.FromResult(node.Status.Error.Length > 0 ? RouteScope.Node : RouteScope.NodeAndSwarm);

    private async Task ExplainAsync(ApiRequest request, string name)
    {
        var (view, type, from) = (cluster().View, request.Query("type"), request.Query("from"));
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

        await request.WriteJsonAsync(200, json => Write(json, explanation));
    }

    private static void Write(Utf8JsonWriter json, Explanation explanation)
    {
        json.WriteStartObject();
        json.WriteString("Type", explanation.Type);
        json.WriteString("ID", explanation.Id);
        json.WriteString("Name", explanation.Name);
        json.WriteBoolean("Healthy", explanation.IsHealthy);
        json.WriteString("Summary", explanation.Summary);
        json.List("Reasons", explanation.Reasons, static (json, reason) =>
        {
            json.WriteStartObject();
            json.WriteString("Subject", reason.Subject);
            json.WriteString("Text", reason.Text);
            json.WriteString("Cure", reason.Remedy);
            json.List("Remedies", reason.Remedies, static (json, remedy) =>
            {
                json.WriteStartObject();
                json.WriteString("Command", remedy.Command);
                json.WriteString("Loses", remedy.Loses);
                json.WriteEndObject();
            });
            json.StringList("Lines", reason.Lines);
            json.WriteBoolean("Note", reason.IsNote);
            json.StringIfAny("LogOf", reason.LogOf);
            json.WriteEndObject();
        });
        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, ServiceChange change)
    {
        json.WriteStartObject();
        json.WriteString("Kind", change.Kind switch { Kind.Created => "created", Kind.Scaled => "scaled", Kind.RolledBack => "rolled back", _ => "updated" });
        json.WriteString("At", GoTime.Format(change.At));
        json.StringIfAny("EndedAt", change.EndedAt is { } end ? GoTime.Format(end) : null);
        json.WriteString("State", change switch
        {
            { State: State.UpdateRollbackStarted, Kind: not Kind.RolledBack } => "failed",
            { State: State.UpdateUpdating or State.UpdateRollbackStarted, EndedAt: not null } => "superseded",
            _ => Words.Of(change.State),
        });
        json.WriteString("Message", change.Message);
        json.WriteString("Image", change.Image);
        if (change.HasReplicas)
        {
            json.WriteNumber("Replicas", change.Replicas);
        }

        json.StringList("Changes", change.Fields);
        json.WriteEndObject();
    }
}
