using Microsoft.Extensions.Hosting;
using SwarmNet.Raft;

namespace SwarmNet.Hosting;

/// <summary>Waits for a host's Raft member, whatever its state machine, and calls its <c>RunOnLeaderAsync</c>.</summary>
internal delegate Task RunOnLeader(Func<ulong, CancellationToken, Task> job, CancellationToken cancellationToken);

/// <summary>Runs a job whenever the host's member leads. The host stops after its failure, but would exit with 0.</summary>
internal sealed class LeaderJobService(RunOnLeader run, Func<ulong, CancellationToken, Task> job) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await run(job, stoppingToken).ConfigureAwait(false);
        }
        catch (Exception error) when (error is not (OperationCanceledException or RaftRemovedException))
        {
            Environment.ExitCode = 1;
            throw;
        }
    }
}
