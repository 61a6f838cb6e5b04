using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.EngineApi;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.StackBackups;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>A pause that the leader holds for this command, and ends by itself unless the command renews it.</summary>
internal sealed class PauseLease(CliContext context, string stack, Interruption interruption)
{
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(1);

    private ITimer? _renewal;

    public string Id { get; } = Guid.NewGuid().ToString("N");

    public PauseTarget Target => new(stack, Id);

    /// <summary>Waits for the end of another command's pause. Returns the services that were running.</summary>
    public List<string> Hold(PauseRequest request)
    {
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                var answer = context.Client.Call(BackupCalls.Pause, Target, request);
                _renewal ??= Failures.KeepRenewing(context, Renew, PauseRequest.Lease);
                return answer.Services;
            }
            catch (EngineException error) when (error.Code == ErrorCode.PauseTaken)
            {
                if (attempt == 0)
                {
                    context.Error.WriteLine($"Waiting, because {error.Message}");
                    context.Error.Flush();
                }

                interruption.Allow(() => Thread.Sleep(s_retryPause));
            }
        }
    }

    /// <summary>Throws unless the services have been stopped all the time.</summary>
    public void Confirm() => interruption.Allow(() => Failures.Retry(context, Renew));

    /// <summary>A deployment or a restore has ended the pause.</summary>
    public void Forget()
    {
        _renewal?.Dispose();
        _renewal = null;
    }

    public void End()
    {
        try
        {
            if (_renewal is not null)
            {
                Forget();
                Failures.Retry(context, () => context.Client.Call(BackupCalls.EndPause, Target));
            }
        }
        catch (Exception error) when (Failures.IsExpected(error))
        {
            throw new CliException($"services of {stack} may still be paused ({error.Message}). The leader starts them: see `swarm why`");
        }
    }

    private void Renew() => context.Client.Call(BackupCalls.RenewPause, Target);
}
