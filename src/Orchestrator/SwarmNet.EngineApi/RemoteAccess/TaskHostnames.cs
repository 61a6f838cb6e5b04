using SwarmNet.Engine.Containers;

namespace SwarmNet.EngineApi.RemoteAccess;

/// <summary>Tells a host name that the swarm has given from one that a service's author has chosen.</summary>
internal static class TaskHostnames
{
    /// <summary>A chosen name may be any container's ID. Containers of earlier releases do not record where theirs came from.</summary>
    public static bool IsChosen(ContainerRecord container) => container.Config.KeptHostname is { } kept && kept != container.Hostname;
}
