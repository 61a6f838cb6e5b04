using System.Globalization;
using System.Net;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using SwarmNet.Ca;

namespace SwarmNet.Manager.Certificates;

/// <summary>Who a call is from, also when another manager passed it on; and how it is refused before a service has seen it.</summary>
internal static class CallExtensions
{
    /// <summary>The subject of the caller's certificate; null without one.</summary>
    public static PeerIdentity? Caller(this ServerCallContext call) => call.GetHttpContext().Features.GetRequiredFeature<ForwardedCall>().Caller;

    /// <summary>Where it came from.</summary>
    public static IPEndPoint CallerAddress(this ServerCallContext call) => call.GetHttpContext().Features.GetRequiredFeature<ForwardedCall>().Address;

    /// <summary>The id of the node that calls. Throws PermissionDenied without a certificate.</summary>
    public static string CallerNode(this ServerCallContext call) => call.Caller()?.NodeId
        ?? throw RpcError.Denied("Permission denied: the call needs a node's certificate");

    /// <summary>
    /// Writes a message of a stream that may end from our side. <see cref="IAsyncStreamWriter{T}.WriteAsync(T, CancellationToken)"/> alone resets the
    /// stream when its token was cancelled before, and the caller would not hear why it ends.
    /// </summary>
    public static Task SendAsync<T>(this IServerStreamWriter<T> messages, T message, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return messages.WriteAsync(message, cancellationToken);
    }

    /// <summary>Answers with a status and nothing else: "Trailers-Only" of grpc/grpc <c>doc/PROTOCOL-HTTP2.md</c>.</summary>
    public static void Refuse(this HttpContext http, Status status)
    {
        http.Response.ContentType = "application/grpc";
        http.Response.Headers["grpc-status"] = ((int)status.StatusCode).ToString(CultureInfo.InvariantCulture);
        http.Response.Headers["grpc-message"] = Uri.EscapeDataString(status.Detail);
    }
}
