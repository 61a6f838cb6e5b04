using System.Text.Json.Serialization;
using static System.Text.Json.Serialization.JsonIgnoreCondition;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.EngineApi;

/// <summary>Grants and the audit log.</summary>
internal static class AccessCalls
{
    /// <summary>Describes the caller.</summary>
    public static readonly Call<None, None, GrantInfo> WhoAmI =
        new("GET /swarmnet/whoami", Everybody | Quiet, RouteScope.Node, CoreJson.Wire);

    /// <summary>Lists the grants.</summary>
    public static readonly Call<None, None, List<GrantInfo>> List = new("GET /swarmnet/access", Quiet, RouteScope.Swarm, CoreJson.Wire);

    /// <summary>Creates a grant for a token or for a certificate.</summary>
    public static readonly Call<None, NewGrant, CreatedGrant> Create =
        new("POST /swarmnet/access/create", Admin, RouteScope.Leader, CoreJson.Wire) { Status = 201 };

    /// <summary>Removes a grant.</summary>
    public static readonly Call<string, None, None> Remove = new("DELETE /swarmnet/access/{name}", Admin, RouteScope.Leader, CoreJson.Wire);

    /// <summary>Lists the audit entries of all managers, oldest first. A worker lists its own.</summary>
    public static readonly Call<AuditQuery, None, AuditReport> Audit = new("GET /swarmnet/audit", Quiet, RouteScope.Node, CoreJson.Wire);

    /// <summary>Lists one manager's own audit entries.</summary>
    public static readonly Call<AuditQuery, None, AuditReport> NodeAudit =
        new("GET /swarmnet/node/audit", Quiet, RouteScope.Node, CoreJson.Wire) { Reach = ReachLevel.None, IsBetweenNodes = true };
}

/// <summary>A caller, and what it may do.</summary>
internal sealed record GrantInfo
{
    public string Name { get; set; } = "";

    /// <summary><c>admin</c>, <c>operate</c>, <c>deploy</c> or <c>read-only</c>.</summary>
    public string Role { get; set; } = "";

    public List<string> Stacks { get; set; } = [];

    public List<string> Networks { get; set; } = [];

    [JsonIgnore(Condition = WhenWritingDefault)]
    public List<string> Secrets { get; set; } = [];

    public List<string> Ports { get; set; } = [];

    /// <summary><c>token</c> or <c>certificate</c>. It is absent for a caller without a grant.</summary>
    [JsonIgnore(Condition = WhenWritingDefault)]
    public string Kind { get; set; } = "";

    [JsonConverter(typeof(UtcTimeConverter))]
    public DateTimeOffset? CreatedAt { get; set; }

    [JsonConverter(typeof(UtcTimeConverter))]
    public DateTimeOffset? ExpiresAt { get; set; }
}

/// <summary>Any other member is refused, so that a misspelt limit makes no grant without one.</summary>
internal sealed record NewGrant
{
    public string Name { get; set; } = "";

    /// <inheritdoc cref="GrantInfo.Role"/>
    public string Role { get; set; } = "";

    [JsonIgnore(Condition = WhenWritingDefault)]
    public List<string> Stacks { get; set; } = [];

    [JsonIgnore(Condition = WhenWritingDefault)]
    public List<string> Networks { get; set; } = [];

    [JsonIgnore(Condition = WhenWritingDefault)]
    public List<string> Secrets { get; set; } = [];

    /// <summary>Ports, or ranges such as <c>8000-8099</c>.</summary>
    [JsonIgnore(Condition = WhenWritingDefault)]
    public List<string> Ports { get; set; } = [];

    /// <summary>In nanoseconds. Without it, the grant does not expire.</summary>
    public long? Lifetime { get; set; }

    /// <summary>A certificate in PEM. Without it, the answer has a token.</summary>
    public string? Certificate { get; set; }

    [JsonExtensionData]
    public Dictionary<string, System.Text.Json.JsonElement>? Unknown { get; set; }
}

internal sealed record CreatedGrant(string? Token = null);

/// <param name="Tail">The number of entries, from 1 to 10,000. The default is 100.</param>
/// <param name="Who">A caller's name.</param>
/// <param name="Since">A time, or a duration such as <c>30m</c> for so long ago.</param>
/// <param name="Until">The same for the end.</param>
internal sealed record AuditQuery(string Tail = "", string Who = "", string Since = "", string Until = "");

internal sealed record AuditReport
{
    public List<AuditRecord> Entries { get; set; } = [];

    /// <summary>The managers whose entries are missing or incomplete.</summary>
    public List<MissingNode> Missing { get; set; } = [];
}

/// <summary>One request in the audit log. The log's files have the same members.</summary>
internal sealed record AuditRecord
{
    public string ID { get; set; } = "";

    [JsonConverter(typeof(UtcTimeConverter))]
    public DateTimeOffset At { get; set; }

    public string Who { get; set; } = "";

    public string Role { get; set; } = "";

    public string From { get; set; } = "";

    public string Request { get; set; } = "";

    [JsonIgnore(Condition = WhenWritingDefault)]
    public string Subject { get; set; } = "";

    [JsonIgnore(Condition = WhenWritingDefault)]
    public string Command { get; set; } = "";

    /// <summary>The answer's status. It is absent while the request is served.</summary>
    [JsonIgnore(Condition = WhenWritingDefault)]
    public int Status { get; set; }

    [JsonConverter(typeof(UtcTimeConverter))]
    public DateTimeOffset? EndedAt { get; set; }

    [JsonIgnore(Condition = WhenWritingDefault)]
    public string Refusal { get; set; } = "";

    /// <summary>How many refusals of this caller were left out before this one.</summary>
    [JsonIgnore(Condition = WhenWritingDefault)]
    public long Omitted { get; set; }

    [JsonIgnore(Condition = WhenWritingDefault)]
    public string Node { get; set; } = "";
}
