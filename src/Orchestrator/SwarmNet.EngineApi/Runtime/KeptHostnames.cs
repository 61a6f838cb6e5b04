using Microsoft.AspNetCore.Http;
using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Access;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>Programs take their host name for their container's short ID, so a task's kept host name finds its container too.</summary>
internal static class KeptHostnames
{
    /// <summary>The running tasks for which the swarm keeps this host name. A staging copy has the same one as its original.</summary>
    public static List<ContainerRecord> Matches(IContainerEngine? engine, string key) =>
        Named(engine, key).FindAll(container => !TaskHostnames.IsChosen(container));

    /// <summary>
    /// The ID of the caller's own container if the key is its host name, and otherwise the key. For anybody else, a name that a task has
    /// inherited goes on meaning the ended container whose ID it begins.
    /// </summary>
    public static string ForCaller(IContainerEngine? engine, ApiRequest request, string key) =>
        CallerNamed(engine, request.Http, key)?.Id ?? key;

    /// <summary>The container that the request comes from, if the key is its host name. That may also be a chosen one.</summary>
    public static ContainerRecord? CallerNamed(IContainerEngine? engine, HttpContext http, string key)
    {
        if (Named(engine, key) is not { Count: > 0 } named || NamespaceOf(Authenticator.PeerOf(http)?.Pid ?? 0) is not { } own)
        {
            return null;
        }

        return named.Find(container => NamespaceOf(container.Pid) == own);
    }

    private static List<ContainerRecord> Named(IContainerEngine? engine, string key) => !ReplicaNames.IsShortId(key) ? []
        : [.. (engine?.List() ?? [])
            .Where(container => container is { IsRunning: true, Config.Owner.Length: > 0 } && container.Hostname == key)];

    /// <summary>Null for a process that has ended, or is on another host.</summary>
    private static string? NamespaceOf(int pid) => new FileInfo($"/proc/{pid}/ns/uts").LinkTarget;
}
