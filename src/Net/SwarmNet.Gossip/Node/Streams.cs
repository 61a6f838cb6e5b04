using System.Collections.Concurrent;
using System.Net.Sockets;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Node;

/// <summary>Exchanges over TCP: a connection and a deadline for each. Their layers are put on and taken off outside the core's lock.</summary>
internal sealed class Streams(IStreamChannel channel, CoreHost host, GossipOptions options) : IDisposable
{
    // All stock members of a large pool may send their tables to one that comes back, at the same moment.
    private const int MaxInboundStreams = 512;
    private const long MaxInboundBytes = 64 << 20;
    private const int FirstBufferBytes = 4 << 10;
    private static readonly TimeSpan s_acceptPause = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentDictionary<Task, bool> _running = [];
    private readonly InboundStreams _inbound = new(MaxInboundStreams, MaxInboundBytes);

    public void Listen() => Run(AcceptAsync);

    public void Begin(MemberAddress target, ReadOnlyMemory<byte> request, Action<bool>? done) => Run(async () =>
    {
        var failure = await ExchangeAsync(target, request, CancellationToken.None).ConfigureAwait(false);
        if (done is not null && !host.Stopping.IsCancellationRequested)
        {
            host.Run(_ => done(failure is null));
        }
    });

    /// <summary>Returns why it failed, or null.</summary>
    public Task<string?> ExchangeAsync(MemberAddress target, ReadOnlyMemory<byte> request, CancellationToken cancellationToken) => TryAsync(
        target,
        async deadline =>
        {
            using var connection = await channel.ConnectAsync(target.ToEndPoint(), deadline.Token).ConfigureAwait(false);
            await WriteAsync(connection, StreamCodec.Seal(request.Span, host.Layers, isRequest: true), deadline).ConfigureAwait(false);
            var (status, answer) = await ReadAsync(connection, null, deadline).ConfigureAwait(false);
            return status == WireStatus.NeedsMore && request.Span[0] == (byte)MessageType.User ? null : host.Run(core => core.HandleAnswer(status, answer.Span));
        },
        cancellationToken);

    public async Task DrainAsync()
    {
        while (_running.Keys.FirstOrDefault(task => !task.IsCompleted) is { } task)
        {
            await task.ConfigureAwait(false);
        }
    }

    public void Dispose() => channel.Dispose();

    private static async Task WriteAsync(Stream connection, ReadOnlyMemory<byte> message, StreamDeadline deadline)
    {
        GossipTelemetry.Sent("tcp", message.Length);
        while (!message.IsEmpty)
        {
            var step = Math.Min(message.Length, StreamDeadline.StepBytes);
            await connection.WriteAsync(message[..step], deadline.Token).ConfigureAwait(false);
            deadline.Moved(step);
            message = message[step..];
        }

        await connection.FlushAsync(deadline.Token).ConfigureAwait(false);
    }

    private static bool IsConnectionFailure(Exception error) =>
        error is IOException or SocketException or ObjectDisposedException or OperationCanceledException;

    private void Run(Func<Task> work)
    {
        var task = Task.Run(async () =>
        {
            try
            {
                await work().ConfigureAwait(false);
            }
            catch (Exception error)
            {
                host.Stop(error);
            }
        });
        _running[task] = true;
        task.ContinueWith(ended => _running.TryRemove(ended, out _), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    private async Task<string?> TryAsync(
        MemberAddress peer, Func<StreamDeadline, Task<string?>> exchange, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, host.Stopping);
        deadline.CancelAfter(options.Profile.StreamTimeout);
        string? failure;
        try
        {
            failure = await exchange(new(options.Profile, deadline.CancelAfter, deadline.Token)).ConfigureAwait(false);
        }
        catch (Exception error) when (IsConnectionFailure(error))
        {
            cancellationToken.ThrowIfCancellationRequested();
            failure = host.Stopping.IsCancellationRequested ? "this node is stopped"
                : deadline.IsCancellationRequested ? $"no answer within {options.Profile.StreamTimeout.TotalSeconds} s"
                : error.GetBaseException().Message;
        }

        if (failure is not null)
        {
            options.Logger.ExchangeFailed(peer, failure);
        }

        return failure;
    }

    private async Task AcceptAsync()
    {
        while (!host.Stopping.IsCancellationRequested)
        {
            try
            {
                var (connection, remote) = await channel.AcceptAsync(host.Stopping).ConfigureAwait(false);
                var (source, inbound) = (MemberAddress.From(remote), _inbound.Add(remote.Address, connection));
                Run(() => TryAsync(source, deadline => ServeAsync(connection, source, inbound, deadline), CancellationToken.None));
            }
            catch (Exception error) when (IsConnectionFailure(error))
            {
                // The end; or the peer was gone before it was accepted; or descriptors ran out, which takes a moment to change.
                await Task.Delay(s_acceptPause, host.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task<string?> ServeAsync(Stream connection, MemberAddress source, InboundStream inbound, StreamDeadline deadline)
    {
        try
        {
            void Progressed() => host.Run(core => core.Context.Receiving?.Invoke(source));
            var (status, request) = await ReadAsync(connection, inbound, deadline, Progressed).ConfigureAwait(false);
            var answer = status == WireStatus.NeedsMore ? default : host.Run(core => core.HandleRequest(status, request.Span, source));

            // An answer that is not fetched holds memory too.
            request = default;
            if (!answer.IsEmpty && _inbound.TryHold(inbound, answer.Length))
            {
                await WriteAsync(connection, StreamCodec.Seal(answer.Span, host.Layers, isRequest: false), deadline).ConfigureAwait(false);
            }

            return null;
        }
        finally
        {
            _inbound.Remove(inbound);
            await connection.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Memory grows with what has arrived, never with what is announced. <see cref="WireStatus.NeedsMore"/> when the connection ends too soon.</summary>
    private async Task<(WireStatus Status, ReadOnlyMemory<byte> Message)> ReadAsync(
        Stream connection, InboundStream? inbound, StreamDeadline deadline, Action? progressed = null)
    {
        byte[] buffer = [];
        for (int length = 0, tried = 0; length < StreamCodec.MaxSealedBytes;)
        {
            if (length == buffer.Length)
            {
                var size = Math.Clamp(length * 2, FirstBufferBytes, StreamCodec.MaxSealedBytes);
                if (inbound is not null && !_inbound.TryHold(inbound, size))
                {
                    return (WireStatus.NeedsMore, default);
                }

                Array.Resize(ref buffer, size);
            }

            var read = await connection.ReadAsync(buffer.AsMemory(length), deadline.Token).ConfigureAwait(false);
            if (deadline.Moved(read))
            {
                progressed?.Invoke();
            }

            GossipTelemetry.Received("tcp", read);
            length += read;

            // Doubling between attempts keeps the work linear in the size of a large state.
            if (read == 0 || length >= tried * 2 || connection is not NetworkStream { DataAvailable: true })
            {
                tried = length;
                if (StreamCodec.Open(buffer.AsMemory(0, length), host.Layers, inbound is not null, out var message) is var status && (status != WireStatus.NeedsMore || read == 0))
                {
                    return (status, message);
                }
            }
        }

        return (WireStatus.Malformed, default);
    }
}
