using System.Collections.Concurrent;
using System.Globalization;
using SwarmNet.Agent.Session;
using SwarmNet.Agent.Storage;
using SwarmNet.Agent.Tasks;
using SwarmNet.Ca;
using SwarmNet.Protocol;

namespace SwarmNet.Perf.Scale;

/// <summary>
/// A process full of hollow workers. Each is the daemon's own agent with a certificate, a connection and a task database of its own.
/// They run no containers and do not gossip.
/// </summary>
internal sealed class WorkerHost(string folder, string manager, string token, bool reportsKeys = false)
{
    // All come from one address, for which a manager allows 64 connections without a certificate.
    private const int JoinsAtOnce = 24;

    private readonly ConcurrentQueue<(HollowExecutor Executor, AgentSession Session)> _living = [];
    private long _lagMs;

    /// <summary>Gets the session messages of all workers.</summary>
    public Func<SessionMessage, CancellationToken, ValueTask>? SessionMessageHandler { get; init; }

    /// <summary>Answers each command with one line, until the input ends.</summary>
    public async Task ServeAsync(TextReader input, TextWriter output)
    {
        // Real workers have processors of their own. With few threads, one worker's work would hold up the heartbeats of all.
        ThreadPool.SetMinThreads(16, 16);
        using var probe = new Timer(_ => ThreadPool.QueueUserWorkItem(NoteLag, Environment.TickCount64, preferLocal: false), null, 0, 250);
        while (await Task.Factory.StartNew(input.ReadLine, TaskCreationOptions.LongRunning) is { } line)
        {
            switch (line.Split(' '))
            {
                case ["lag"]:
                    await output.WriteLineAsync(Interlocked.Exchange(ref _lagMs, 0).ToString(CultureInfo.InvariantCulture));
                    continue;
                case ["join", var count]:
                    await JoinAsync(int.Parse(count, CultureInfo.InvariantCulture));
                    break;
                case ["vanish", var count]:
                    for (var left = int.Parse(count, CultureInfo.InvariantCulture); left > 0 && _living.TryDequeue(out var worker); left--)
                    {
                        await worker.Session.DisposeAsync();
                    }

                    break;
            }

            await output.WriteLineAsync(new WorkerCounts(
                _living.Count(worker => worker.Session.IsConnected),
                _living.Sum(worker => worker.Executor.Running),
                _living.Sum(worker => worker.Executor.Started)).ToString());
        }
    }

    public Task JoinAsync(int count) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = JoinsAtOnce }, JoinAsync);

    private void NoteLag(long queuedAt) =>
        Volatile.Write(ref _lagMs, Math.Max(Volatile.Read(ref _lagMs), Environment.TickCount64 - queuedAt));

    private async ValueTask JoinAsync(int number, CancellationToken cancellationToken)
    {
        var name = $"{Path.GetFileName(folder)}-{number}";
        var state = Directory.CreateDirectory(Path.Combine(folder, name)).FullName;
        var certificate = await new CaClient(TimeProvider.System, new Random()).JoinAsync(
            [manager], JoinToken.TryParse(token, out var parsed) ? parsed : throw new FormatException("not a join token"),
            NodeAvailability.Active, cancellationToken);
        var executor = new HollowExecutor(name);
        var worker = new Worker(executor, TaskDatabase.Open(state)) { SessionMessageHandler = SessionMessageHandler };
        await worker.StartAsync(cancellationToken);
        var key = reportsKeys ? new WireGuardKeyReport(number) : null;
        var session = AgentSession.Start(new AgentSessionOptions
        {
            StateDirectory = state,
            Security = NodeSecurity.Create(state, certificate),
            Host = worker,
            Managers = [manager],
            Features = [key ?? (ISessionFeature)new IdleStreams()],
        });
        worker.Reporter = session;
        _living.Enqueue((executor, session));
        await (key?.Stored ?? session.SessionEstablished);
    }
}
