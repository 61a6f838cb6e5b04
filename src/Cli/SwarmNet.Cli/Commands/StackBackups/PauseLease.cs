using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Features.Stopping;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>A pause that the leader holds for this command, and ends by itself unless the command renews it.</summary>
internal sealed class PauseLease(CliContext context, string stack, Interruption interruption)
{
    private static readonly TimeSpan s_period = PauseRequest.Lease / 6;

    private readonly string _path = StackTurn.PathOf(stack, $"pauses/{Guid.NewGuid():N}");
    private ITimer? _renewal;

    /// <summary>Waits for the end of another command's pause. Returns the services that were running.</summary>
    public List<string> Begin(PauseRequest request)
    {
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                var answer = context.Client.Post(_path, request, PauseRequestJson.Default.PauseRequest);
                _renewal = context.Time.CreateTimer(_ => Renew(), state: null, s_period, s_period);
                return answer.Items(nameof(PauseRequest.Services)).ConvertAll(name => name.Text());
            }
            catch (EngineException error) when (error.Status == PauseRequest.TakenStatus)
            {
                if (attempt == 0)
                {
                    context.Error.WriteLine($"Waiting, because {error.Message}");
                    context.Error.Flush();
                }

                interruption.Allow(() => Thread.Sleep(s_period));
            }
        }
    }

    /// <summary>Throws unless the services have been stopped all the time.</summary>
    public void Confirm() => Failures.Retry(context, () => context.Client.Post($"{_path}/renew"));

    public void End(bool keepsStopped)
    {
        _renewal?.Dispose();
        Failures.Retry(context, () => context.Client.Delete($"{_path}?keep-stopped={keepsStopped}"));
    }

    private void Renew()
    {
        try
        {
            context.Client.Post($"{_path}/renew");
        }
        catch (Exception error) when (Failures.IsExpected(error) || error is ObjectDisposedException or OperationCanceledException)
        {
            // The next renewal may reach a new leader. If the lease has ended, Confirm says so.
        }
    }
}
