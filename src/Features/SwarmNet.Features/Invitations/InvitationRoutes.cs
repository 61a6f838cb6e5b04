using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.EngineApi.Swarm;

namespace SwarmNet.Features.Invitations;

/// <summary>Answers <see cref="InvitationCalls"/>.</summary>
internal sealed class InvitationRoutes(Func<ClusterAccess> cluster, TimeProvider time)
{
    public IEnumerable<ApiRoute> All =>
    [
        InvitationCalls.List.Map((_, _) => List()),
        InvitationCalls.Create.Map(CreateAsync),
        InvitationCalls.Remove.Map((request, id) => InvitationBook.RemoveAsync(cluster().ControlFor(request), id, request.Aborted)),
    ];

    public static IEnumerable<ApiRoute> Of(RouteContext api) => new InvitationRoutes(api.Cluster, api.Options.Time).All;

    private List<InvitationInfo> List() =>
        cluster().View.Cluster is { } swarm ? [.. InvitationBook.Valid(swarm, time.GetUtcNow()).Select(Describe)] : [];

    private async Task<InvitationInfo> CreateAsync(ApiRequest request, string word, NewInvitation body)
    {
        var access = cluster();
        var role = Words.ParseRole(word)
            ?? throw new ApiException(400, $"\"{word}\" is no role: an invitation is for a worker or a manager");
        if (body.Unknown?.Keys.FirstOrDefault() is { } unknown)
        {
            throw new ApiException(400, $"an invitation has no field \"{unknown}\": it has Labels, Lifetime (in nanoseconds) and Uses");
        }

        var lifetime = body.Lifetime is { } nanoseconds ? GoTime.Duration(nanoseconds).ToTimeSpan() : (TimeSpan?)null;
        var (token, invitation) =
            await InvitationBook.AddAsync(access.ControlFor(request), role, body.Labels, lifetime, body.Uses, request.Aborted);
        return Describe(invitation) with { Token = token };
    }

    private static InvitationInfo Describe(Invitation invitation) => new()
    {
        ID = InvitationBook.IdOf(invitation),
        Role = Words.Of(invitation.Role),
        Labels = invitation.Labels.OrderBy(label => label.Key, StringComparer.Ordinal).ToDictionary(),
        CreatedAt = invitation.CreatedAt.ToTime(),
        ExpiresAt = invitation.ExpiresAt?.ToTime(),
        Uses = invitation.Uses,
        Used = invitation.Used,
    };
}
