namespace SwarmNet.Grpc;

/// <summary>Which sides of a call are streams.</summary>
[Obsolete("Use Grpc.Net.Client and Grpc.AspNetCore.Server.")]
public enum MethodKind
{
    /// <summary>One request, one response.</summary>
    Unary,

    /// <summary>One request, a stream of responses.</summary>
    ServerStreaming,

    /// <summary>A stream of requests, one response.</summary>
    ClientStreaming,

    /// <summary>Streams both ways.</summary>
    Duplex,
}
