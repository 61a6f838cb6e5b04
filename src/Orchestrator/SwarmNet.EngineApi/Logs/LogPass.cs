using SwarmNet.Manager.Control;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Logs;

/// <summary>One subscription whose next line is always being waited for, so that a reader can wait for several at once.</summary>
internal sealed class LogPass : IAsyncDisposable
{
    private readonly CancellationTokenSource _ending;
    private readonly IAsyncEnumerator<LogMessage> _lines;
    private readonly HashSet<string> _heard = [];

    /// <param name="subscribe">Starts the subscription.</param>
    /// <param name="ended">The ended tasks that it reads; empty for the pass that reads all others.</param>
    /// <param name="cancellationToken">Ends the subscription.</param>
    public LogPass(
        Func<CancellationToken, IAsyncEnumerable<LogMessage>> subscribe, List<SwarmTask> ended, CancellationToken cancellationToken)
    {
        _ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _lines = subscribe(_ending.Token).GetAsyncEnumerator(_ending.Token);
        Ended = ended;
        HasNext = TryMoveAsync();
    }

    public List<SwarmTask> Ended { get; }

    /// <summary>Completes with the next line, or with false at the end.</summary>
    public Task<bool> HasNext { get; private set; }

    /// <summary>Why lines are missing at its end; null if none are.</summary>
    public ControlException? Gap { get; private set; }

    /// <summary>The tasks whose nodes have sent nothing; all of them if each node has sent something.</summary>
    public List<SwarmTask> Unheard => Ended.FindAll(task => !_heard.Contains(task.NodeId)) is { Count: > 0 } tasks ? tasks : Ended;

    /// <summary>The line that <see cref="HasNext"/> has announced.</summary>
    public LogMessage Take()
    {
        var line = _lines.Current;
        _heard.Add(line.Context?.NodeId ?? "");
        HasNext = TryMoveAsync();
        return line;
    }

    public async ValueTask DisposeAsync()
    {
        // A source cannot be disposed while it is being asked.
        await _ending.CancelAsync();
        await ((Task)HasNext).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _lines.DisposeAsync();
        _ending.Dispose();
    }

    private async Task<bool> TryMoveAsync()
    {
        try
        {
            return await _lines.MoveNextAsync();
        }
        catch (ControlException gap)
        {
            Gap = gap;
            return false;
        }
    }
}
