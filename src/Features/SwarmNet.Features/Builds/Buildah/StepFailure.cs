using System.Globalization;
using System.Text.RegularExpressions;

namespace SwarmNet.Features.Builds;

/// <summary>
/// Why one step has failed. buildah's error says "exit status 1" also for a command that was killed or never started, and only its output
/// tells these apart.
/// </summary>
/// <param name="command">The command of a <c>RUN</c>; null for other steps.</param>
internal sealed partial class StepFailure(IReadOnlyList<string>? command)
{
    private string? _signal;
    private string? _startError;

    /// <summary>Takes a line that buildah has printed during the step.</summary>
    public void Observe(string line)
    {
        _signal = Signalled().Match(line) is { Success: true } signalled ? signalled.Groups["signal"].Value : _signal;
        _startError = NotStarted().Match(line) is { Success: true } refused ? refused.Groups["cause"].Value : _startError;
    }

    /// <summary>The cause for buildah's error, and the command's exit code if it has run.</summary>
    public (string Cause, int? ExitCode) Explain(string error)
    {
        if (command is null || Exited().Match(error) is not { Success: true } exited)
        {
            return (error, null);
        }

        var status = int.Parse(exited.Groups["status"].Value, CultureInfo.InvariantCulture);
        if (status == 1 && _startError is not null)
        {
            return ($"the command could not be run: {_startError}", null);
        }

        if (status == 1 && _signal is not null)
        {
            return NumberOf(_signal) is { } number ? Returned(128 + number) : ($"the command was ended by a signal: {_signal}", null);
        }

        return Returned(status);

        // Clients match Docker's sentence.
        (string, int?) Returned(int code) => ($"The command '{string.Join(' ', command)}' returned a non-zero code: {code}", code);
    }

    /// <summary>Go's names of the signals that can end the first process of a PID namespace.</summary>
    private static int? NumberOf(string signal) => signal switch
    {
        "illegal instruction" => 4,
        "trace/breakpoint trap" => 5,
        "bus error" => 7,
        "floating point exception" => 8,
        "killed" => 9,
        "segmentation fault" => 11,
        "bad system call" => 31,
        _ => null,
    };

    [GeneratedRegex("^while running runtime: exit status (?<status>[0-9]{1,3})$")]
    private static partial Regex Exited();

    // It follows the step's own output, which may lack a line end.
    [GeneratedRegex("container exited on (?<signal>[a-zA-Z0-9/ ]{1,40})$")]
    private static partial Regex Signalled();

    [GeneratedRegex(@"^error running container: (from .*? creating container for \[.*\]: )?(?<cause>.+)")]
    private static partial Regex NotStarted();
}
