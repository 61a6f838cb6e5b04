namespace SwarmNet.EngineApi.Streams;

/// <summary>Why nothing more is sent to the client of a process.</summary>
internal enum StreamEnd
{
    /// <summary>The process's output has ended, and all of it was passed on.</summary>
    Complete,

    /// <summary>The client has asked to leave the process, and still listens.</summary>
    Detached,

    /// <summary>The client has closed its connection.</summary>
    ClientLeft,

    /// <summary>Something between the process and this daemon was cut or lost.</summary>
    Broken,
}
