using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.Stopping;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>The ways in which a backup or a restore fails without a bug.</summary>
internal static class Failures
{
    // Outlasts the election of a leader.
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);

    public static bool IsExpected(Exception error) => error is CliException or EngineException or EngineUnreachableException
        or IOException or InvalidDataException or UnauthorizedAccessException;

    /// <summary>One error that also says in which state the command leaves things.</summary>
    public static CliException With(Exception error, string outcome) => new(
        error is InvalidDataException ? $"this is not a whole stack backup: {error.Message}. Use another backup.\n{outcome}"
            : $"{error.Message}\n{outcome}",
        (error as CliException)?.ExitCode ?? 1);

    /// <summary>Repeats a request that does no harm twice, while the swarm refuses it or does not answer.</summary>
    public static void Retry(CliContext context, Action request)
    {
        for (var start = context.Time.GetTimestamp(); ; Thread.Sleep(s_pause))
        {
            try
            {
                request();
                return;
            }
            catch (Exception error) when (MayPass(error) && context.Time.GetElapsedTime(start) < s_timeout)
            {
                // The last attempt's error is reported.
            }
        }
    }

    private static bool MayPass(Exception error) =>
        error is EngineException { Status: not (403 or 404 or PauseRequest.EndedStatus) } or EngineUnreachableException;
}
