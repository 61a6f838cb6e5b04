using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using SwarmNet.EngineApi.Audit;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Streams;
using SwarmNet.Portable;

namespace SwarmNet.EngineApi.Passing;

/// <summary>Passes on a Docker Engine's answer to <c>exec</c> or <c>attach</c>, and tells whether the stream was whole.</summary>
internal static class PassedProcess
{
    private const int MaxHeadBytes = 64 << 10;

    /// <param name="http">The exchange.</param>
    /// <param name="connection">Its connection, which is closed on return.</param>
    /// <param name="engine">The connection on which the engine has got the request.</param>
    /// <param name="witness">Another connection to the engine, made before that.</param>
    public static async Task RunAsync(HttpContext http, HijackedConnection connection, Socket engine, Socket witness)
    {
        await using var stream = new ResetAsEnd(engine);
        var output = ProcessRelay.ReaderOf(stream);
        var head = await ReadHeadAsync(output, http.RequestAborted);
        var isMarked = head.StartsWith("HTTP/1.1 101", StringComparison.Ordinal) && HijackedClient.AsksForMark(http);
        using var client = new HijackedClient(http, connection, isMarked)
        {
            IsFramed = head.Contains(HijackedConnection.FramedType, StringComparison.Ordinal),
        };
        var answer = Encoding.Latin1.GetBytes(head + (isMarked ? $"\r\n{MarkedStream.Header}: 1\r\n\r\n" : "\r\n\r\n"));
        RawStatus.Note(http, answer);
        await connection.Output.WriteAsync(answer, CancellationToken.None);

        var relay = ProcessRelay.RunAsync(client, output, stream, engine);
        var hasLived = EngineWitness.OutlivesAsync(witness, relay);
        var end = await relay;
        await client.EndAsync(end == StreamEnd.Complete && !await hasLived ? StreamEnd.Broken : end);
    }

    /// <summary>The answer's head without its empty line.</summary>
    private static async Task<string> ReadHeadAsync(PipeReader output, CancellationToken cancellationToken)
    {
        while (true)
        {
            var read = await output.ReadAsync(cancellationToken);
            var reader = new SequenceReader<byte>(read.Buffer);
            if (reader.TryReadTo(out ReadOnlySequence<byte> bytes, "\r\n\r\n"u8))
            {
                var head = Encoding.Latin1.GetString(bytes);
                output.AdvanceTo(reader.Position);
                return head;
            }

            if (read.IsCompleted || read.Buffer.Length > MaxHeadBytes)
            {
                throw new ApiException(502, "the Docker Engine closed the connection without an answer");
            }

            output.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }
    }

    /// <summary>A unix socket that is closed with unread input gives its peer all output, and then a reset in place of the end.</summary>
    private sealed class ResetAsEnd(Socket socket) : NetworkStream(socket)
    {
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            try
            {
                return await base.ReadAsync(buffer, cancellationToken);
            }
            catch (IOException error) when (error.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionReset })
            {
                return 0;
            }
        }
    }
}
