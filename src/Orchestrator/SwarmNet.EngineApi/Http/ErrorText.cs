using Grpc.Core;
using Microsoft.AspNetCore.Http;
using SwarmNet.Engine;
using SwarmNet.Engine.Images;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.Linux;
using SwarmNet.Manager.Control;

namespace SwarmNet.EngineApi.Http;

/// <summary>What a client sees of an exception: HTTP status and sentence.</summary>
internal static class ErrorText
{
    public static (int Status, string Message) Of(Exception error) => error switch
    {
        ApiException api => (api.Status, api.Message),
        ControlException control =>
            (control.IsMalformed ? 400 : StatusOf(control.Code), $"rpc error: code = {control.Code} desc = {control.Message}"),
        ContainerException when error.Message.StartsWith("invalid pool request", StringComparison.Ordinal) => (403, error.Message),
        ContainerException { Error: ContainerError.NotStarted } when IsOfProgram(error.Message) => (400, error.Message),
        ContainerException container => (container.Error switch { ContainerError.NotFound => 404, ContainerError.Conflict => 409, ContainerError.NotStarted => 500, ContainerError.Unavailable => 503, _ => 400 }, error.Message),
        ImageException { Error: ImageError.NotFound or ImageError.Unauthorized } => (404, error.Message),
        ImageException { Error: ImageError.Conflict } => (409, error.Message),
        ImageException { Error: ImageError.Unreachable or ImageError.Refused or ImageError.NoSpace } => (500, error.Message),
        ImageException => (400, error.Message),
        LinuxException { Errno: Errno.ENAMETOOLONG } or PathTooLongException => (400, error.Message),
        GoJsonException or ConversionException => (400, error.Message),
        BadHttpRequestException bad => (bad.StatusCode, bad.Message),
        _ => (500, error.Message),
    };

    /// <summary>Whether the runtime found no program at the container's command, or one that it may not run.</summary>
    private static bool IsOfProgram(string failure) => failure.Contains("OCI runtime create failed", StringComparison.Ordinal)
        && ((string[])["executable file not found", "no such file or directory", "permission denied", "not a directory", "is a directory"])
            .Any(words => failure.Contains(words, StringComparison.OrdinalIgnoreCase));

    private static int StatusOf(StatusCode code) => code switch
    {
        StatusCode.InvalidArgument or StatusCode.FailedPrecondition or StatusCode.OutOfRange => 400,
        StatusCode.Unauthenticated => 401,
        StatusCode.PermissionDenied => 403,
        StatusCode.NotFound => 404,
        StatusCode.AlreadyExists => 409,
        StatusCode.Unimplemented => 501,
        StatusCode.Unavailable => 503,
        _ => 500,
    };
}
