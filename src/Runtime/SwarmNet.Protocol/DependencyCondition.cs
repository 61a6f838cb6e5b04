namespace SwarmNet.Protocol;

/// <summary>What a service waits for in another one (the Compose specification's <c>depends_on.condition</c>).</summary>
public enum DependencyCondition
{
    /// <summary>The container of a task runs or has run, healthy or not.</summary>
    Started,

    /// <summary>A task is running, which it is only once its health check has passed.</summary>
    Healthy,

    /// <summary>All its tasks have ended with 0.</summary>
    Completed,
}
