namespace SwarmNet.Engine;

/// <summary>Why something about a container failed, for the HTTP status of the API.</summary>
public enum ContainerError
{
    /// <summary>What was asked for is wrong, or this host cannot do it (400).</summary>
    Invalid,

    /// <summary>There is no such container, volume or network (404).</summary>
    NotFound,

    /// <summary>The name is taken, or the container is in a state that does not allow it (409).</summary>
    Conflict,

    /// <summary>The container could not be started (500), or its program is not there or may not be run (400).</summary>
    NotStarted,

    /// <summary>The engine does not answer, which may be over in a moment (503).</summary>
    Unavailable,
}

/// <summary>An operation on a container or volume that failed; the message is Docker's where Docker has one.</summary>
public sealed class ContainerException(string message, ContainerError error = ContainerError.Invalid, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>The kind of failure.</summary>
    public ContainerError Error { get; } = error;

    /// <summary>Docker's sentence for a container that is not there.</summary>
    internal static ContainerException NoSuch(string id) => new($"No such container: {id}", ContainerError.NotFound);

    internal static ContainerException Paused() => new("cannot start a paused container, try unpause instead", ContainerError.Conflict);
}
