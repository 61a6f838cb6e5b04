using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Access;
using SwarmNet.EngineApi.Http;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>Programs take their host name for their container's short ID, so a task's kept host name finds its container too.</summary>
internal static class KeptHostnames
{
    /// <summary>The running tasks with this host name. A staging copy has the same one as its original.</summary>
    public static List<ContainerRecord> Matches(IContainerEngine? engine, string key) => !ReplicaNames.IsShortId(key) ? []
        : [.. (engine?.List() ?? [])
            .Where(container => container is { IsRunning: true, Config.Owner.Length: > 0 } && container.Hostname == key)];

    /// <summary>
    /// The ID of the caller's own container if the key is its host name, and otherwise the key. For anybody else, a name that a task has
    /// inherited goes on meaning the ended container whose ID it begins.
    /// </summary>
    public static string ForCaller(IContainerEngine? engine, ApiRequest request, string key)
    {
        if (Matches(engine, key) is not { Count: > 0 } matches || NamespaceOf(Authenticator.PeerOf(request.Http)?.Pid ?? 0) is not { } own)
        {
            return key;
        }

        return matches.Find(container => NamespaceOf(container.Pid) == own)?.Id ?? key;
    }

    /// <summary>Null for a process that has ended, or is on another host.</summary>
    private static string? NamespaceOf(int pid) => new FileInfo($"/proc/{pid}/ns/uts").LinkTarget;
}
