using System.Text.Json.Serialization;
using SwarmNet.EngineApi;
using static System.Text.Json.Serialization.JsonIgnoreCondition;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.Features.Invitations;

/// <summary>Join tokens with limits. The role stands in the path, and so in the audit log.</summary>
internal static class InvitationCalls
{
    /// <summary>Lists the invitations that are still valid.</summary>
    public static readonly Call<None, None, List<InvitationInfo>> List =
        new("GET /swarmnet/invitations", Quiet, RouteScope.Swarm, FeatureJson.Wire);

    /// <summary>Creates an invitation for a <c>worker</c> or a <c>manager</c>. Only this answer has its token.</summary>
    public static readonly Call<string, NewInvitation, InvitationInfo> Create =
        new("POST /swarmnet/invitations/{role}", Admin, RouteScope.Leader, FeatureJson.Wire) { Status = 201 };

    /// <summary>Removes an invitation.</summary>
    public static readonly Call<string, None, None> Remove =
        new("DELETE /swarmnet/invitations/{id}", Admin, RouteScope.Leader, FeatureJson.Wire);
}

/// <summary>Any other member is refused, so that a misspelt limit makes no token without one.</summary>
internal sealed record NewInvitation
{
    /// <summary>The labels that its nodes get.</summary>
    [JsonIgnore(Condition = WhenWritingDefault)]
    public Dictionary<string, string> Labels { get; set; } = [];

    /// <summary>In nanoseconds.</summary>
    public long? Lifetime { get; set; }

    /// <summary>How many nodes may join with it.</summary>
    public long? Uses { get; set; }

    [JsonExtensionData]
    public Dictionary<string, System.Text.Json.JsonElement>? Unknown { get; set; }
}

internal sealed record InvitationInfo
{
    /// <summary>The first 12 hexadecimal digits of the token's SHA-256.</summary>
    public string ID { get; set; } = "";

    [JsonIgnore(Condition = WhenWritingDefault)]
    public string Token { get; set; } = "";

    public string Role { get; set; } = "";

    public Dictionary<string, string> Labels { get; set; } = [];

    [JsonConverter(typeof(UtcTimeConverter))]
    public DateTimeOffset CreatedAt { get; set; }

    [JsonConverter(typeof(UtcTimeConverter))]
    public DateTimeOffset? ExpiresAt { get; set; }

    /// <summary>It is absent without a limit.</summary>
    [JsonIgnore(Condition = WhenWritingDefault)]
    public ulong Uses { get; set; }

    public ulong Used { get; set; }
}
