using System.Text.Json;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.EngineApi.Swarm;
using static SwarmNet.EngineApi.Access.RouteRights;

namespace SwarmNet.Features.Invitations;

/// <summary>The routes under <c>/swarmnet/invitations</c>, for admins. The role stands in the path, and so in the audit log; a token stands in one answer and nowhere else.</summary>
internal sealed class InvitationRoutes(Func<ClusterAccess> cluster, TimeProvider time)
{
    private static readonly string[] s_fields = ["Labels", "Lifetime", "Uses"];

    public IEnumerable<ApiRoute> All =>
    [
        new("GET", "/swarmnet/invitations", request => ListAsync(request, cluster(), time.GetUtcNow()), Admin | Quiet),
        new("POST", "/swarmnet/invitations/{role}", request => CreateAsync(request, cluster())),
        new("DELETE", "/swarmnet/invitations/{id}", request => RemoveAsync(request, cluster())),
    ];

    public static IEnumerable<ApiRoute> Of(RouteContext api) => ApiRoute.OfSwarm(new InvitationRoutes(api.Cluster, api.Options.Time).All);

    private static Task ListAsync(ApiRequest request, ClusterAccess access, DateTimeOffset now) => request.WriteListAsync(
        access.View.Cluster is { } cluster ? InvitationBook.Valid(cluster, now) : [], (json, invitation) => Write(json, invitation, null));

    private static async Task CreateAsync(ApiRequest request, ClusterAccess access)
    {
        var role = Words.ParseRole(request["role"]) ?? throw new ApiException(400, $"\"{request["role"]}\" is no role: an invitation is for a worker or a manager");
        var body = await request.ReadObjectAsync("Invitation");

        // A limit that is misspelled must not make a token without one.
        if (body.Names().Except(s_fields, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } unknown)
        {
            throw new ApiException(400, $"an invitation has no field \"{unknown}\": it has Labels, Lifetime (in nanoseconds) and Uses");
        }

        var lifetime = body.OptionalInt64("Lifetime") is { } nanoseconds ? GoTime.Duration(nanoseconds).ToTimeSpan() : (TimeSpan?)null;
        var (token, invitation) = await InvitationBook.AddAsync(access.ControlFor(request), role, body.Map("Labels"), lifetime, body.OptionalInt64("Uses"), request.Aborted);
        await request.WriteJsonAsync(201, json => Write(json, invitation, token));
    }

    private static async Task RemoveAsync(ApiRequest request, ClusterAccess access)
    {
        await InvitationBook.RemoveAsync(access.ControlFor(request), request["id"], request.Aborted);
        await request.WriteEmptyAsync(204);
    }

    private static void Write(Utf8JsonWriter json, Invitation invitation, string? token)
    {
        json.WriteStartObject();
        json.WriteString("ID", InvitationBook.IdOf(invitation));
        json.StringIfAny("Token", token);
        json.WriteString("Role", Words.Of(invitation.Role));
        json.Map("Labels", invitation.Labels);
        json.WriteString("CreatedAt", GoTime.Format(invitation.CreatedAt));
        json.StringIfAny("ExpiresAt", invitation.ExpiresAt is null ? null : GoTime.Format(invitation.ExpiresAt));
        json.NumberIfAny("Uses", invitation.Uses);
        json.WriteNumber("Used", invitation.Used);
        json.WriteEndObject();
    }
}
