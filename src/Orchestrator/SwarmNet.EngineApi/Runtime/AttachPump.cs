using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Logs;
using SwarmNet.EngineApi.Streams;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>Carries bytes between a client and a process in a container.</summary>
internal static class AttachPump
{
    private const int ChunkBytes = 64 * 1024;

    /// <summary>
    /// Runs until the process has ended and its output is sent. The connection stays open: its end tells
    /// the client that the exit code can be asked for. A client that closes its half only ends the
    /// input (to Kestrel that looks like a request given up, so its token is of no use here); one that is gone shows when
    /// output cannot be sent.
    /// </summary>
    /// <param name="connection">To the client.</param>
    /// <param name="process">Which one.</param>
    /// <param name="hasInput">Whether the client may write.</param>
    /// <param name="keys">What the client types to leave; null where that means nothing.</param>
    /// <param name="hasOutput">Whether the client wants to see it.</param>
    /// <param name="hasError">Likewise.</param>
    /// <param name="leavesAtEnd">Whether the end of the client's input detaches it, and does not end the process's input.</param>
    /// <param name="readsTerminal">Whether the output is a terminal, which reads as an error once its last process has gone.</param>
    /// <returns>How the stream has ended. After a client has left, what the process writes is read and thrown away.</returns>
    public static async Task<StreamEnd> RunAsync(
        IProcessClient connection, IAttachedProcess process, bool hasInput, DetachKeys? keys = null,
        bool hasOutput = true, bool hasError = true, bool leavesAtEnd = false, bool readsTerminal = false)
    {
        using var ended = new CancellationTokenSource();
        var (client, isFramed) = (new Client(connection, new SemaphoreSlim(1)), connection.IsFramed);
        var input = hasInput ? SendInputAsync(client, process, keys, leavesAtEnd, ended.Token) : Task.CompletedTask;
        var output = hasOutput ? CopyAsync(process.Output, client, isFramed ? LogFrame.Stdout : (byte)0, readsTerminal)
            : DiscardAsync(process.Output);
        var error = process.Error is not { } stream ? Task.CompletedTask : hasError ? CopyAsync(stream, client, isFramed ? LogFrame.Stderr : (byte)0) : DiscardAsync(stream);
        try
        {
            await await Task.WhenAny(Task.WhenAll(output, error), client.Left);
            return await client.EndAsync();
        }
        finally
        {
            await ended.CancelAsync();
            await input;
        }
    }

    /// <summary>Reads what nobody wants to see until its end: a process whose output is not read stops after 64 KiB.</summary>
    public static async Task DiscardAsync(Stream output)
    {
        try
        {
            await output.CopyToAsync(Stream.Null);
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException or OperationCanceledException)
        {
            // The process has ended.
        }
    }

    private static async Task SendInputAsync(
        Client client, IAttachedProcess process, DetachKeys? keys, bool leavesAtEnd, CancellationToken ended)
    {
        var input = client.Connection.Input;
        try
        {
            while (await TryReadAsync() is { } result)
            {
                await PassAsync(result.Buffer);
                if (keys?.AreTyped == true || (result.IsCompleted && leavesAtEnd))
                {
                    client.Leave(StreamEnd.Detached);
                    return;
                }

                if (result.IsCompleted)
                {
                    break;
                }
            }

            // The client closed its half, or is gone.
            await process.EndInputAsync();
        }
        catch (Exception error) when (error is OperationCanceledException or IOException or ObjectDisposedException or SocketException)
        {
            // The process has ended or does not read any more: the rest of the input is nobody's.
        }

        async ValueTask PassAsync(ReadOnlySequence<byte> bytes)
        {
            try
            {
                foreach (var segment in bytes)
                {
                    await process.Input.WriteAsync(keys?.Pass(segment.Span) ?? segment, ended);
                }

                await process.Input.FlushAsync(ended);
            }
            finally
            {
                // Closing the connection reads on from here.
                input.AdvanceTo(bytes.End);
            }
        }

        // As in Docker, a client that dies ends the input like one that closes it, except at a terminal.
        async ValueTask<ReadResult?> TryReadAsync()
        {
            try
            {
                return await input.ReadAsync(ended);
            }
            catch (Exception error) when (error is IOException or OperationCanceledException
                && keys is null && (!ended.IsCancellationRequested || client.Left.IsCompleted))
            {
                return null;
            }
        }
    }

    private static async Task CopyAsync(Stream from, Client client, byte stream, bool isTerminal = false)
    {
        var chunk = ArrayPool<byte>.Shared.Rent(ChunkBytes);
        try
        {
            int read;
            while ((read = await from.ReadAsync(chunk.AsMemory(LogFrame.HeaderBytes, ChunkBytes - LogFrame.HeaderBytes))) > 0)
            {
                LogFrame.WriteHeader(chunk, stream, read);
                await client.SendAsync(stream == 0 ? chunk.AsMemory(LogFrame.HeaderBytes, read) : chunk.AsMemory(0, LogFrame.HeaderBytes + read));
            }
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException)
        {
            if (!isTerminal)
            {
                client.Leave(StreamEnd.Broken);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(chunk);
        }
    }

    /// <summary>Receives whole frames of two streams, until it leaves.</summary>
    private sealed class Client(IProcessClient connection, SemaphoreSlim turn)
    {
        private readonly TaskCompletionSource<StreamEnd> left = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public IProcessClient Connection => connection;

        public Task Left => left.Task;

        public void Leave(StreamEnd end) => left.TrySetResult(end);

        /// <summary>Waits for a send that is under way. Nothing is sent afterwards.</summary>
        public async Task<StreamEnd> EndAsync()
        {
            await turn.WaitAsync();
            turn.Release();
            return left.Task.IsCompleted ? await left.Task : StreamEnd.Complete;
        }

        public async Task SendAsync(ReadOnlyMemory<byte> bytes)
        {
            await turn.WaitAsync();
            try
            {
                if (!left.Task.IsCompleted && !await connection.SendAsync(bytes))
                {
                    Leave(StreamEnd.ClientLeft);
                }
            }
            finally
            {
                turn.Release();
            }
        }
    }
}
