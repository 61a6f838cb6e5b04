using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using SwarmNet.EngineApi.Logs;

namespace SwarmNet.EngineApi.Streams;

/// <summary>Joins a client to a process that another node or a Docker Engine has.</summary>
internal static class ProcessRelay
{
    private const int BufferBytes = 64 << 10;

    // The other side chooses a frame's length. No engine makes such large ones.
    private const int MaxFrameBytes = 1 << 20;

    /// <summary>A reader for what the other side sends.</summary>
    public static PipeReader ReaderOf(Stream output) =>
        PipeReader.Create(output, new StreamPipeReaderOptions(bufferSize: BufferBytes, leaveOpen: true));

    /// <summary>Carries both directions until the output ends or the client is gone. The caller ends the client's stream.</summary>
    /// <param name="client">Its answer's head has been sent.</param>
    /// <param name="output">The process's output. A cut that the transport can tell is an <see cref="IOException"/>.</param>
    /// <param name="input">The process's input.</param>
    /// <param name="socket">What lies below <paramref name="input"/>.</param>
    public static async Task<StreamEnd> RunAsync(HijackedClient client, PipeReader output, Stream input, Socket socket)
    {
        using var ending = new CancellationTokenSource();
        var (sending, receiving) = (SendOutputAsync(client, output, ending.Token), PassInputAsync(client, input, socket, ending.Token));
        await Task.WhenAny(sending, receiving);
        await ending.CancelAsync();
        await Task.WhenAll(sending, receiving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await output.CompleteAsync();
        return sending.IsCanceled ? StreamEnd.ClientLeft : await sending;
    }

    private static async Task<StreamEnd> SendOutputAsync(HijackedClient client, PipeReader output, CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                var read = await output.ReadAsync(cancellationToken);
                var ready = Sendable(client, read.Buffer);
                foreach (var segment in ready)
                {
                    if (!await client.SendAsync(segment))
                    {
                        return StreamEnd.ClientLeft;
                    }
                }

                var isInsideFrame = ready.Length < read.Buffer.Length;
                output.AdvanceTo(ready.End, read.Buffer.End);
                if (read.IsCompleted)
                {
                    return isInsideFrame ? StreamEnd.Broken : StreamEnd.Complete;
                }
            }
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException)
        {
            return StreamEnd.Broken;
        }
    }

    /// <summary>Only whole frames go out, so that an error frame can follow at any time.</summary>
    private static ReadOnlySequence<byte> Sendable(HijackedClient client, ReadOnlySequence<byte> bytes)
    {
        var rest = bytes;
        Span<byte> header = stackalloc byte[LogFrame.HeaderBytes];
        while (client.IsFramed && rest.Length >= header.Length)
        {
            rest.Slice(0, header.Length).CopyTo(header);
            var length = header.Length + LogFrame.ReadLength(header);
            client.IsFramed = length <= MaxFrameBytes;
            if (length > rest.Length)
            {
                break;
            }

            rest = rest.Slice(length);
        }

        return client.IsFramed ? bytes.Slice(0, rest.Start) : bytes;
    }

    /// <summary>Returns when the client is gone, which a silent process would otherwise never show.</summary>
    private static async Task PassInputAsync(HijackedClient client, Stream input, Socket socket, CancellationToken cancellationToken)
    {
        try
        {
            // Not CopyToAsync, which gives up at the read that a stopping server cancels.
            for (var isOpen = true; isOpen;)
            {
                var read = await client.Input.ReadAsync(cancellationToken);
                try
                {
                    foreach (var segment in read.Buffer)
                    {
                        await input.WriteAsync(segment, cancellationToken);
                    }
                }
                finally
                {
                    client.Input.AdvanceTo(read.Buffer.End);
                }

                isOpen = !read.IsCompleted;
            }

            socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception error) when (error is IOException or SocketException or ObjectDisposedException)
        {
            // Either side may have closed. If it was the process's, its output tells how it has ended.
        }

        await client.WaitUntilGoneAsync(cancellationToken);
    }
}
