using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;

namespace SwarmNet.Raft;

/// <summary>One connection for calls to a member, shared by all that are on their way. When it has ended it stays so.</summary>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "The semaphore has no wait handle.")]
internal sealed class CallConnection
{
    private readonly string _address;
    private readonly CancellationToken _stopping;
    private readonly TaskCompletionSource<Stream?> _connected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SemaphoreSlim _writing = new(1);
    private readonly ConcurrentDictionary<uint, TaskCompletionSource<CallFrame?>> _waiting = new();
    private volatile string? _problem;
    private uint _lastNumber;

    // Set before the connection is used.
    private ulong _peerId;

    public CallConnection(string address, RaftClusterOptions options, CancellationToken stopping)
    {
        _address = address;
        _stopping = stopping;
        Completion = Task.Run(() => RunAsync(options), CancellationToken.None);
    }

    /// <summary>Ends with the connection; never faults.</summary>
    public Task Completion { get; }

    public bool HasEnded => _problem is not null;

    /// <summary>Sends a question to a member (0 = whoever is there), and returns what waits for the answer.</summary>
    /// <exception cref="RaftUnavailableException">There is no connection to that member; nothing was sent.</exception>
    /// <exception cref="OperationCanceledException">Nothing was sent.</exception>
    public async Task<Task<byte[]>> SendAsync(
        ulong to, CallKind kind, byte[] body, CancellationToken untilSent, CancellationToken untilAnswered)
    {
        Stream? stream = await _connected.Task.WaitAsync(untilSent).ConfigureAwait(false);
        if (stream is not null && to != 0 && to != _peerId)
        {
            throw new RaftUnavailableException($"{_address} is no longer the address of member {to:x}.");
        }

        await _writing.WaitAsync(untilSent).ConfigureAwait(false);
        CallFrame question = new(++_lastNumber, kind, body);
        TaskCompletionSource<CallFrame?> answer = _waiting[question.Number] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        if (stream is null || HasEnded)
        {
            _waiting.TryRemove(question.Number, out _);
            _writing.Release();
            throw new RaftUnavailableException($"There is no connection to {_address}: {_problem}");
        }

        // A frame is written whole, whatever becomes of its caller.
        _ = WriteAsync(stream, question);
        return WaitAsync(question.Number, answer.Task, untilAnswered);
    }

    private async Task<byte[]> WaitAsync(uint number, Task<CallFrame?> answer, CancellationToken cancellationToken)
    {
        try
        {
            return await answer.WaitAsync(cancellationToken).ConfigureAwait(false) is { } frame ? frame.Result(_address)
                : throw new RaftProposalLostException($"The connection to {_address} ended before its answer, so the outcome is unknown: {_problem}");
        }
        finally
        {
            _waiting.TryRemove(number, out _);
        }
    }

    private async Task WriteAsync(Stream stream, CallFrame question)
    {
        try
        {
            await stream.WriteAsync(question.ToBytes(), _stopping).ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            End(exception);
        }
        finally
        {
            _writing.Release();
        }
    }

    private async Task RunAsync(RaftClusterOptions options)
    {
        try
        {
            using CancellationTokenSource timeout = new(MemberAddress.ConnectTimeout, options.TimeProvider);
            using CancellationTokenSource both = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _stopping);
            using Stream stream = await MemberAddress.ConnectAsync(_address, options.Certificates, both.Token).ConfigureAwait(false);
            byte[] opening = [.. CallFrame.Greeting.Span, .. new CallFrame(0, CallKind.Introduce, []).ToBytes()];
            await stream.WriteAsync(opening, both.Token).ConfigureAwait(false);
            _peerId = Introduction.Parse((await CallFrame.ReadAsync(stream, 0, both.Token).ConfigureAwait(false)).Result(_address)).NodeId;
            _connected.SetResult(stream);
            while (true)
            {
                CallFrame answer = await CallFrame.ReadAsync(stream, 0, _stopping).ConfigureAwait(false);
                _waiting.GetValueOrDefault(answer.Number)?.TrySetResult(answer);
            }
        }
        catch (Exception exception)
        {
            End(exception);
        }
    }

    private void End(Exception cause)
    {
        // Before the look at who waits: a caller that comes later sees this.
        Interlocked.CompareExchange(ref _problem, cause.Message, null);
        _connected.TrySetResult(null);
        foreach (TaskCompletionSource<CallFrame?> answer in _waiting.Values)
        {
            answer.TrySetResult(null);
        }
    }
}
