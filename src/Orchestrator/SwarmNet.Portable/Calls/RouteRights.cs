namespace SwarmNet.EngineApi;

/// <summary>Who may use a route beside admins, and on what conditions.</summary>
[Flags]
internal enum RouteRights
{
    /// <summary>Nobody.</summary>
    Admin = 0,

    ReadOnly = 1,

    Deploy = 2,

    Operate = 4,

    Everybody = ReadOnly | Deploy | Operate,

    /// <summary>Also at another node, which takes every request for an admin's: so only where the handler does not look at the caller.</summary>
    AtAnyNode = 8,

    /// <summary>Only into a task that has nothing of its host.</summary>
    IntoTask = 16,

    /// <summary>Changes nothing and shows nothing from inside a container: not in the audit log.</summary>
    Quiet = 32,
}
