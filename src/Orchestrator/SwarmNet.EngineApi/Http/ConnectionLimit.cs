using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace SwarmNet.EngineApi.Http;

/// <summary>
/// Bounds the connections of one listener. Each has one request at a time, so that also bounds requests and streams. It is a feature of the
/// connections that are over the limit.
/// </summary>
internal sealed class ConnectionLimit
{
    public const int MaxConnections = 8192;

    // So many more stay open until they are told the limit. Others are closed at once.
    private const int MaxRefused = 256;

    private int _connections;

    public static void Use(ListenOptions listen)
    {
        var limit = new ConnectionLimit();
        listen.Use(next => async connection =>
        {
            try
            {
                var count = Interlocked.Increment(ref limit._connections);
                connection.Features.Set(count > MaxConnections ? limit : null);
                if (count <= MaxConnections + MaxRefused)
                {
                    await next(connection);
                }
            }
            finally
            {
                Interlocked.Decrement(ref limit._connections);
            }
        });
    }

    /// <summary>Throws <see cref="ApiException"/> on a connection that is over the limit, and ends that after the answer.</summary>
    public static void Check(HttpContext http)
    {
        if (http.Features.Get<ConnectionLimit>() is not null)
        {
            http.Response.Headers.Connection = "close";
            throw new ApiException(503, $"this API address is at its limit of {MaxConnections} connections: close some");
        }
    }
}
