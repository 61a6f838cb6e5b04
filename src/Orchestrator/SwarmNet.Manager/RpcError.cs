using Grpc.Core;

namespace SwarmNet.Manager;

/// <summary>Refusals of a node's call, by status code.</summary>
internal static class RpcError
{
    public static RpcException Invalid(string message) => new(new Status(StatusCode.InvalidArgument, message));

    public static RpcException NotFound(string message) => new(new Status(StatusCode.NotFound, message));

    public static RpcException Precondition(string message) => new(new Status(StatusCode.FailedPrecondition, message));

    public static RpcException Denied(string message) => new(new Status(StatusCode.PermissionDenied, message));

    public static RpcException Unavailable(string message) => new(new Status(StatusCode.Unavailable, message));
}
