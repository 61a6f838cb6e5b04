using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace SwarmNet.Features.Builds;

/// <summary>Shows buildah's progress with the user's own instructions. The rewritten ones have the values of build arguments.</summary>
internal sealed partial class BuildProgress(PlainDockerfile dockerfile)
{
    // More than any line about a step.
    private const int MaxPendingChars = 1 << 18;

    private const string UsingCache = "--> Using cache\n";

    private readonly int _total = dockerfile.Stages.Sum(lines => lines.Count(line => line.Origin is not null));
    private string _pending = "";
    private int _shown;
    private DockerfileInstruction? _current;
    private StepFailure _failure = new(null);

    /// <summary>The stages of the file that buildah is building.</summary>
    public List<List<PlainDockerfile.Line>> Stages { get; set; } = [];

    /// <summary>What is shown if every step is cached.</summary>
    public string AllCached => string.Concat(dockerfile.Stages.SelectMany(lines => lines.Index())
        .Where(line => line.Item.Origin is not null)
        .Select((line, shown) => $"STEP {shown + 1}/{_total}: {line.Item.Origin}\n{(line.Index > 0 ? UsingCache : "")}"));

    /// <summary>Takes the next part of buildah's output, and returns what to show for the lines that it completes.</summary>
    public string Translate(string text)
    {
        var shown = new StringBuilder();
        var rest = (_pending + text).AsSpan();
        while (rest.IndexOfAny('\n', '\r') is >= 0 and var end)
        {
            shown.Append(TranslateLine(rest[..(end + 1)].ToString()));
            rest = rest[(end + 1)..];
        }

        if (rest.Length > MaxPendingChars)
        {
            shown.Append(rest);
            rest = [];
        }

        _pending = rest.ToString();
        return shown.ToString();
    }

    /// <summary>buildah's error, with the instruction and the line that it concerns, and the exit code of a failed command.</summary>
    public (string Message, int? ExitCode) Explain(string error)
    {
        var (cause, exitCode) = _failure.Explain(FailedStep().Replace(error, ""));
        cause = cause.Replace(StepRuntime.TargetPrefix, "", StringComparison.Ordinal);
        return (_current is null ? cause : $"building at STEP \"{_current}\" on line {_current.Line}: {cause}", exitCode);
    }

    [GeneratedRegex(@"(?:\[(?<stage>[0-9]{1,6})/[0-9]+\] )?STEP (?<step>[0-9]{1,6})/[0-9]+: (?<keyword>[A-Z]+ )")]
    private static partial Regex Step();

    [GeneratedRegex("""^.*": (?=while running runtime)|^building at STEP ".*?": """, RegexOptions.Singleline)]
    private static partial Regex FailedStep();

    // These IDs are not those of the node's images.
    [GeneratedRegex(@"^(--> [0-9a-f]{11,}|(\[\d+/\d+\] )?COMMIT|Error: building at STEP .*|.* build args were not consumed: .*)$")]
    private static partial Regex Internal();

    private string TranslateLine(string text)
    {
        if (Step().Match(text) is { Success: true } match && LineOf(match) is { } line)
        {
            (_current, _failure) = (line.Origin, new(line.Command));
            var before = match.Index > 0 ? text[..match.Index] + "\n" : "";
            return _current is null ? before : $"{before}STEP {++_shown}/{_total}: {_current}\n";
        }

        if (text.StartsWith("--> Using cache ", StringComparison.Ordinal))
        {
            return _current is null ? "" : UsingCache;
        }

        _failure.Observe(text);
        return Internal().IsMatch(text) ? "" : text;
    }

    private PlainDockerfile.Line? LineOf(Match match)
    {
        var line = Stages.ElementAtOrDefault(Index("stage"))?.ElementAtOrDefault(Index("step"));
        return line?.Text.StartsWith(match.Groups["keyword"].Value, StringComparison.Ordinal) == true ? line : null;

        int Index(string name) => match.Groups[name].Success ? int.Parse(match.Groups[name].Value, CultureInfo.InvariantCulture) - 1 : 0;
    }
}
