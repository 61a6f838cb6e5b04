using System.Buffers.Binary;
using System.IO.Pipelines;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using SwarmNet.Features.BuildKit.Wire;

namespace SwarmNet.Features.BuildKit.Transport;

/// <summary>The server's side of the few gRPC calls that the relay answers itself.</summary>
internal static class GrpcMessages
{
    /// <summary>BuildKit's own limit.</summary>
    public const int MaxBytes = 16 << 20;

    private const int PrefixBytes = 5;
    private const int MaxStatusChars = 2000;

    /// <summary>The next message; null at the end of the stream.</summary>
    public static async Task<T?> ReadAsync<T>(Stream body, MessageParser<T> parser, CancellationToken cancellationToken)
        where T : class, IMessage<T>
    {
        var prefix = new byte[PrefixBytes];
        if (await body.ReadAsync(prefix.AsMemory(0, 1), cancellationToken) == 0)
        {
            return null;
        }

        await body.ReadExactlyAsync(prefix.AsMemory(1), cancellationToken);
        var length = BinaryPrimitives.ReadUInt32BigEndian(prefix.AsSpan(1));
        if (prefix[0] != 0 || length > MaxBytes)
        {
            throw new RpcException(new(StatusCode.ResourceExhausted, $"a message must be uncompressed, and at most {MaxBytes} bytes"));
        }

        var message = new byte[length];
        await body.ReadExactlyAsync(message, cancellationToken);
        return parser.ParseFrom(message);
    }

    public static async Task<T> ReadRequestAsync<T>(HttpContext http, MessageParser<T> parser)
        where T : class, IMessage<T> =>
        await ReadAsync(http.Request.Body, parser, http.RequestAborted)
            ?? throw new RpcException(new(StatusCode.InvalidArgument, "the call has no request"));

    public static byte[] Frame(IMessage message)
    {
        var frame = new byte[PrefixBytes + message.CalculateSize()];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), frame.Length - PrefixBytes);
        message.WriteTo(frame.AsSpan(PrefixBytes));
        return frame;
    }

    public static async Task WriteAsync(HttpContext http, IMessage message)
    {
        if (!http.Response.HasStarted)
        {
            http.Response.ContentType = "application/grpc";
        }

        await http.Response.Body.WriteAsync(Frame(message), http.RequestAborted);
    }

    /// <summary>Ends the call. Without a message before it, the status is among the headers, where Go looks for it.</summary>
    public static void End(HttpContext http, StatusCode code, string text = "")
    {
        var fields = http.Features.GetRequiredFeature<IHttpResponseTrailersFeature>().Trailers;
        if (!http.Response.HasStarted)
        {
            fields.Clear();
            fields = http.Response.Headers;
            fields.ContentType = "application/grpc";
        }

        fields["grpc-status"] = $"{(int)code}";
        fields["grpc-message"] = Uri.EscapeDataString(text.Length > MaxStatusChars ? text[..MaxStatusChars] : text);
    }

    /// <summary>Writes the bytes of each message to a pipe. Its reader gets the failure if the messages are cut off.</summary>
    public static async Task PumpAsync(Func<Task<BytesMessage?>> receive, PipeWriter pipe, CancellationToken cancellationToken)
    {
        try
        {
            while (await receive() is { } message && !(await pipe.WriteAsync(message.Data.Memory, cancellationToken)).IsCompleted)
            {
            }

            await pipe.CompleteAsync();
        }
        catch (Exception error)
        {
            await pipe.CompleteAsync(new IOException($"the stream was cut: {error.Message}", error));
        }
    }
}
