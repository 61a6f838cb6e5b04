using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.EngineApi;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>The ways in which a backup or a restore fails without a bug.</summary>
internal static class Failures
{
    // Outlasts the election of a leader.
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);

    public static bool IsExpected(Exception error) => error is CliException or EngineException or EngineUnreachableException
        or IOException or InvalidDataException or UnauthorizedAccessException or ZstdSharp.ZstdException;

    /// <summary>One error that also says in which state the command leaves things.</summary>
    public static CliException With(Exception error, string outcome) => new(
        Engine.Images.Decompression.IsDamage(error)
            ? $"this is not a whole stack backup as it was written: {error.Message}.\nIf tar has packed it again, use the original, "
                + $"or bring each folder back with `swarm volume import`. If it is damaged, use another backup.\n{outcome}"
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

    /// <summary>Renews a lease until the result is disposed. Its holder learns of its end by another request.</summary>
    public static ITimer KeepRenewing(CliContext context, Action renew, TimeSpan lease)
    {
        return context.Time.CreateTimer(_ => Renew(), state: null, lease / 6, lease / 6);

        void Renew()
        {
            try
            {
                renew();
            }
            catch (Exception error) when (IsExpected(error) || error is ObjectDisposedException or OperationCanceledException)
            {
                // The next renewal may reach a new leader.
            }
        }
    }

    private static bool MayPass(Exception error) => error is EngineUnreachableException or HttpIOException
        or EngineException { Status: not (403 or 404), Code: ErrorCode.None or ErrorCode.VolumeBusy };
}
