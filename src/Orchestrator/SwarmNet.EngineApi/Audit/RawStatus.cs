using System.Buffers.Text;
using Microsoft.AspNetCore.Http;

namespace SwarmNet.EngineApi.Audit;

/// <summary>The status of an answer that was written straight to a hijacked connection, so that the server does not know it. A feature of the request.</summary>
internal sealed record RawStatus(int Code)
{
    /// <summary>Bytes of a status line up to the end of its code: <c>HTTP/1.1 200</c>.</summary>
    public const int HeadBytes = 12;

    public static void Note(HttpContext http, ReadOnlySpan<byte> head) =>
        http.Features.Set(new RawStatus(head.Length >= HeadBytes && Utf8Parser.TryParse(head[9..HeadBytes], out int code, out _) ? code : StatusCodes.Status502BadGateway));
}
