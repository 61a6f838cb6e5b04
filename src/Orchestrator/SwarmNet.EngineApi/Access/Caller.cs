using Microsoft.AspNetCore.Http;
using SwarmNet.Manager.Control;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Access;

/// <summary>Who makes a request.</summary>
/// <param name="Name">A grant's name, <c>uid=N</c> on a socket, or the subject of a certificate of <c>tlscacert</c>.</param>
/// <param name="Role">The grant's, or a narrower one.</param>
/// <param name="Grant">Null for who was let in by the listener.</param>
internal sealed record Caller(string Name, AccessRole Role, Grant? Grant = null)
{
    /// <summary>This daemon, or a manager that has checked the request.</summary>
    public static Caller Swarm { get; } = new("(swarm)", AccessRole.Admin);

    public bool IsAdmin => Role == AccessRole.Admin;

    /// <summary>What judges its changes of the store; null for an admin.</summary>
    public Admission? Admission => Role switch
    {
        AccessRole.Admin => null,
        AccessRole.Operate => OperateRules.Admit,
        AccessRole.Deploy => new DeployRules(Grant!).Admit,
        _ => (_, _, _) => throw Refusal("change the swarm"),
    };

    /// <summary>Whom <see cref="AccessGate"/> has let in. Only the swarm's own requests do not pass it.</summary>
    public static Caller Of(HttpContext http) => http.Features.Get<Caller>() ?? Swarm;

    public static string WordOf(AccessRole role) => role switch
    {
        AccessRole.Admin => "admin",
        AccessRole.Operate => "operate",
        AccessRole.Deploy => "deploy",
        _ => "read-only",
    };

    /// <summary>Throws <see cref="ApiException"/> for a word that is no role.</summary>
    public static AccessRole ParseRole(string word) => Array.FindAll(Enum.GetValues<AccessRole>(), role => WordOf(role) == word) is [var found]
        ? found
        : throw new ApiException(400, $"a role is read-only, deploy, operate or admin, not \"{word}\"");

    public ApiException Refusal(string action, string roles = "admin") => new(403, $"{Name} (role {WordOf(Role)}) may not {action}: that takes the role {roles}");

    public void NeedAdmin(string action)
    {
        if (!IsAdmin)
        {
            throw Refusal(action);
        }
    }
}
