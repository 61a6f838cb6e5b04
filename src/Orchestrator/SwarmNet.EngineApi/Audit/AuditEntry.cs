using Microsoft.AspNetCore.Http;
using SwarmNet.EngineApi.Access;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Manager.Store;

namespace SwarmNet.EngineApi.Audit;

/// <summary>What the audit log says of one request. Of a body only a new object's name and an exec's command; of headers nothing.</summary>
internal sealed class AuditEntry(HttpRequest http, string[] path, (string Origin, int Pid) peer)
{
    private const int MaxTextLength = 256;
    private const int MaxCommandLength = 2048;

    // Others may hold secrets: build arguments, URLs with passwords.
    private static readonly string[] s_parameters =
        ["node", "to", "live",
        "name", "path", "container", "fromImage", "tag", "signal", "force", "rollback", "all", "volumes", "dry-run", "rotateWorkerToken",
            "rotateManagerToken", "rotateManagerUnlockKey"];

    private string? _id;
    private DateTimeOffset? _at;
    private string? _subject;
    private string? _command;

    /// <summary>An address, or <c>uid=N</c>.</summary>
    public string Origin => peer.Origin;

    /// <summary>Null for a stranger.</summary>
    public Caller? Caller { get; set; }

    /// <summary>Of HTTP; 0 until the request has ended.</summary>
    public int Status { get; set; }

    public string Refusal { get; set; } = "";

    /// <summary>Refusals before this one that were only counted.</summary>
    public long Omitted { get; set; }

    /// <summary>Every role may read logs, as often as it likes.</summary>
    public bool IsOfLogs => http.Method == "GET" && path is [.., "logs"];

    /// <summary>Notes what the path does not say, or will not once the object is gone. Leaves the body to be read.</summary>
    public async Task DescribeAsync(ApiRequest request, StoreView? view)
    {
        try
        {
            switch (RouteTable.AtNode(path))
            {
                case ["containers", var id, "exec"] when http.Method == "POST":
                    var exec = await request.PeekObjectAsync("ExecOptions");
                    _command = string.Join(' ', exec.Strings("Cmd").Select(Quoted));
                    _subject = exec.Bool("Privileged") ? $"{NameOf(view, "containers", id)} (privileged)".TrimStart() : NameOf(view, "containers", id);
                    break;
                case ["services" or "networks" or "secrets" or "configs" or "volumes", "create"] when http.Method == "POST":
                    _subject = (await request.PeekObjectAsync("Spec")).String("Name");
                    break;
                case var own when http.Method == AccessCalls.Create.Method && $"/{string.Join('/', own)}" == AccessCalls.Create.Pattern:
                    var grant = await request.PeekObjectAsync("Grant");
                    _subject = $"{grant.String("Name")} ({grant.String("Role")})";
                    break;
                case [var kind, var id, ..]:
                    _subject = NameOf(view, kind, id);
                    break;
            }
        }
        catch (Exception error) when (error is GoJsonException or ApiException { Status: 400 })
        {
            // The handler says what is wrong with it.
        }
    }

    /// <summary>One line of JSON in ASCII. All lines of an entry have its id and the time of the first.</summary>
    public ReadOnlyMemory<byte> ToLine(DateTimeOffset now)
    {
        var parameters = string.Join('&', s_parameters.Where(http.Query.ContainsKey).Select(name => $"{name}={http.Query[name]}"));
        var record = new AuditRecord
        {
            ID = _id ??= Protocol.Identifiers.New(),
            At = _at ??= now,
            Who = Cut(Caller?.Name),
            Role = Caller is null ? "" : Caller.WordOf(Caller.Role),
            From = peer.Pid > 0 ? $"{Origin},pid={peer.Pid}" : Origin,
            Request = Cut($"{http.Method} /{string.Join('/', path)}") + Cut(parameters.Length > 0 ? "?" + parameters : ""),
            Subject = Cut(_subject),
            Command = Cut(_command, MaxCommandLength),
            Status = Status,
            EndedAt = Status == 0 ? null : now,
            Refusal = Cut(Refusal),
            Omitted = Omitted,
        };
        return (byte[])[.. CoreJson.Wire.ToBytes(record), (byte)'\n'];
    }

    private static string? NameOf(StoreView? view, string kind, string id) => kind switch
    {
        "services" => view?.Services.Get(id)?.Spec.Annotations.Name,
        "networks" => view?.Networks.Get(id)?.Spec.Annotations.Name,
        "secrets" => view?.Secrets.Get(id)?.Spec.Annotations.Name,
        "configs" => view?.Configs.Get(id)?.Spec.Annotations.Name,
        "nodes" => view?.Nodes.Get(id)?.Description?.Hostname,
        "containers" or "tasks" when view is not null && ClusterTasks.Matches(view, id) is [var task] => task.ServiceAnnotations?.Name,
        _ => null,
    };

    private static string Quoted(string word) =>
        word.Length > 0 && !word.Any(c => char.IsWhiteSpace(c) || c == '\'') ? word : $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    private static string Cut(string? text, int length = MaxTextLength) =>
        text?.Length > length ? text[..(char.IsHighSurrogate(text[length - 1]) ? length - 1 : length)] + "..." : text ?? "";
}
