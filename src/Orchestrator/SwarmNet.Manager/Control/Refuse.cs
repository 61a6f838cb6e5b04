using Grpc.Core;

namespace SwarmNet.Manager.Control;

/// <summary>Refusals by gRPC status code; made, not thrown, so that the compiler sees the flow at the call.</summary>
internal static class Refuse
{
    public static ControlException Invalid(string message) => new(StatusCode.InvalidArgument, message);

    public static ControlException NotFound(string message) => new(StatusCode.NotFound, message);

    public static ControlException Exists(string message) => new(StatusCode.AlreadyExists, message);

    public static ControlException Precondition(string message) => new(StatusCode.FailedPrecondition, message);

    public static ControlException Denied(string message) => new(StatusCode.PermissionDenied, message);

    public static ControlException Unimplemented(string message) => new(StatusCode.Unimplemented, message);

    public static ControlException Malformed(string message) => new(StatusCode.Unknown, message) { IsMalformed = true };

    /// <summary>Runs a hook of each feature, as <see cref="Unreadable"/> does.</summary>
    public static void ByFeatures(IEnumerable<ManagerFeature> features, Action<ManagerFeature> hook)
    {
        foreach (var feature in features)
        {
            Unreadable(() => hook(feature));
        }
    }

    /// <summary>Runs <paramref name="read"/>; its <see cref="FormatException"/> is an invalid argument.</summary>
    public static void Unreadable(Action read)
    {
        try
        {
            read();
        }
        catch (FormatException e)
        {
            throw Invalid(e.Message);
        }
    }
}
