using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using SwarmNet.Grammar;

namespace SwarmNet.Engine.Images;

/// <summary>The Dockerfile instructions that <c>import</c> and <c>commit</c> take, applied to an image's defaults.</summary>
/// <param name="isSignal">Whether the host has a signal of that name or number.</param>
internal sealed partial class ImageChanges(Func<string, bool> isSignal)
{
    private const int MaxPorts = 1 << 17;

    private bool _hasCommand;

    public DockerfileWords Words { get; init; } = new();

    /// <summary>The defaults after <paramref name="changes"/>, which are lines of a Dockerfile.</summary>
    /// <exception cref="ImageException">An instruction that is unknown or malformed.</exception>
    public static ImageConfig Apply(ImageConfig config, IEnumerable<string> changes, Func<string, bool> isSignal)
    {
        var lines = string.Join('\n', changes).ReplaceLineEndings("\n").Replace("\\\n", "", StringComparison.Ordinal)
            .Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return lines.Where(line => line[0] != '#').Aggregate(config, new ImageChanges(isSignal).ApplyLine);
    }

    /// <summary>Fills what a commit's configuration leaves open from the container's.</summary>
    public static ImageConfig Merge(ImageConfig given, ImageConfig container) => given with
    {
        User = string.IsNullOrEmpty(given.User) ? container.User : given.User,
        WorkingDir = string.IsNullOrEmpty(given.WorkingDir) ? container.WorkingDir : given.WorkingDir,
        StopSignal = string.IsNullOrEmpty(given.StopSignal) ? container.StopSignal : given.StopSignal,
        Env = [.. given.Env ?? [], .. (container.Env ?? []).ExceptBy((given.Env ?? []).Select(Name), Name)],
        Labels = With(container.Labels, given.Labels),
        ExposedPorts = With(container.ExposedPorts, given.ExposedPorts),
        Volumes = With(container.Volumes, given.Volumes),
        Entrypoint = given.Entrypoint ?? container.Entrypoint,
        Cmd = given.Entrypoint?.Count > 0 || given.Cmd?.Count > 0 ? given.Cmd : container.Cmd,
        Healthcheck = given.Healthcheck is not { } own ? container.Healthcheck : container.Healthcheck is not { } old ? own : new()
        {
            Test = own.Test?.Count > 0 ? own.Test : old.Test,
            Interval = own.Interval != 0 ? own.Interval : old.Interval,
            Timeout = own.Timeout != 0 ? own.Timeout : old.Timeout,
            StartPeriod = own.StartPeriod != 0 ? own.StartPeriod : old.StartPeriod,
            StartInterval = own.StartInterval != 0 ? own.StartInterval : old.StartInterval,
            Retries = own.Retries != 0 ? own.Retries : old.Retries,
        },
    };

    internal static KeyValuePair<string, JsonElement> Empty(string key) => KeyValuePair.Create(key, JsonElement.Parse("{}"));

    private static string Name(string variable) => variable.Split('=', 2)[0];

    private static (string First, string Others) Cut(string text) =>
        text.Split((char[]?)null, 2, StringSplitOptions.TrimEntries) is [var first, var others] ? (first, others) : (text, "");

    public static string[] CommandLine(ImageConfig config, string argument) =>
        Array(argument) ?? [.. config.Shell is { Count: > 0 } shell ? shell : ["/bin/sh", "-c"], argument];

    public static string[]? Array(string argument)
    {
        try
        {
            var words = argument.StartsWith('[') ? JsonSerializer.Deserialize(argument, WordsJson.Default.StringArray) : null;
            return words?.Any(word => word is null) != true ? words : throw new FormatException("an array may have only strings");
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static ImageHealthcheck Healthcheck(string argument)
    {
        var check = new ImageHealthcheck();
        var (word, rest) = Cut(argument);
        for (; word.StartsWith("--", StringComparison.Ordinal); (word, rest) = Cut(rest))
        {
            check = word.Split('=', 2) switch
            {
                ["--interval", var value] => check with { Interval = Duration(value) },
                ["--timeout", var value] => check with { Timeout = Duration(value) },
                ["--start-period", var value] => check with { StartPeriod = Duration(value) },
                ["--start-interval", var value] => check with { StartInterval = Duration(value) },
                ["--retries", var value] when int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var count) =>
                    check with { Retries = count },
                _ => throw new FormatException($"unknown flag or invalid value: {word}"),
            };
        }

        return word.ToUpperInvariant() switch
        {
            "NONE" when rest.Length == 0 => new ImageHealthcheck { Test = ["NONE"] },
            "CMD" when rest.Length > 0 && Array(rest) is not [] =>
                check with { Test = Array(rest) is { } command ? ["CMD", .. command] : ["CMD-SHELL", rest] },
            _ => throw new FormatException("HEALTHCHECK takes NONE, or CMD and a command"),
        };

        static long Duration(string text) => DurationText.Parse(text) is (0 or >= 1_000_000) and var nanoseconds ? nanoseconds
            : throw new FormatException($"the interval {text} cannot be less than 1ms");
    }

    public static Dictionary<string, T>? With<T>(IReadOnlyDictionary<string, T>? old, IEnumerable<KeyValuePair<string, T>>? added)
    {
        var all = new Dictionary<string, T>(old ?? new Dictionary<string, T>());
        foreach (var (key, value) in added ?? [])
        {
            all[key] = value;
        }

        return all.Count > 0 ? all : null;
    }

    public static List<string> WithVariables(IReadOnlyList<string>? old, List<KeyValuePair<string, string>> added)
    {
        var all = new OrderedDictionary<string, string>();
        foreach (var variable in (old ?? []).Concat(added.Select(pair => $"{pair.Key}={pair.Value}")))
        {
            all[Name(variable)] = variable;
        }

        return [.. all.Values];
    }

    private ImageConfig ApplyLine(ImageConfig config, string line)
    {
        var (keyword, argument) = Cut(line);
        Words.Environment = config.Env ?? [];
        try
        {
            return argument.Length > 0 ? ApplyInstruction(config, keyword.ToUpperInvariant(), argument)
                : throw new ImageException(ImageError.Invalid, $"the change \"{line}\" has no argument");
        }
        catch (FormatException e)
        {
            throw new ImageException(ImageError.Invalid, $"the change \"{line}\" is invalid: {e.Message}", e);
        }
    }

    public ImageConfig ApplyInstruction(ImageConfig config, string keyword, string argument)
    {
        _hasCommand |= keyword == "CMD";
        return keyword switch
        {
            "CMD" => config with { Cmd = CommandLine(config, argument) },
            "ENTRYPOINT" => config with { Entrypoint = CommandLine(config, argument), Cmd = _hasCommand ? config.Cmd : null },
            "ENV" => config with { Env = WithVariables(config.Env, Pairs(argument)) },
            "LABEL" => config with { Labels = With(config.Labels, Pairs(argument)) },
            "WORKDIR" => config with
            {
                WorkingDir = UnixPath.Clean(Word(argument), "/" + config.WorkingDir),
            },
            "USER" => config with { User = Word(argument) },
            "STOPSIGNAL" => Word(argument) is var signal && isSignal(signal) ? config with { StopSignal = signal }
                : throw new FormatException($"invalid signal: {signal}"),
            "EXPOSE" => config with { ExposedPorts = With(config.ExposedPorts, Ports(config, argument).Select(Empty)) },
            "VOLUME" => config with
            {
                Volumes = With(config.Volumes, (Array(argument) ?? DockerfileWords.Split(argument)).Select(Word).Select(Empty)),
            },
            "HEALTHCHECK" => config with { Healthcheck = Healthcheck(argument) },
            "ONBUILD" => config with { OnBuild = [.. config.OnBuild ?? [], argument] },
            _ => throw new ImageException(ImageError.Invalid, $"{keyword} is not a valid change command"),
        };
    }

    private string Word(string text) => Words.Expand(text) is { Length: > 0 } word && !word.Contains('\0', StringComparison.Ordinal) ? word
        : throw new FormatException("a name is empty or has a zero byte");

    private IEnumerable<string> Ports(ImageConfig config, string argument)
    {
        var specs = Words.Expand(argument).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).Select(PortSpec.Parse).ToList();
        return specs.Sum(spec => (long)spec.Container.Count) + (config.ExposedPorts?.Count ?? 0) > MaxPorts
            ? throw new FormatException($"more than {MaxPorts} ports")
            : specs.SelectMany(spec => Enumerable.Range((int)spec.Container.First, (int)spec.Container.Count)
                .Select(port => string.Create(CultureInfo.InvariantCulture, $"{port}/{spec.Protocol}")));
    }

    // "A=1 B=2", "A=\"b c\"" or the old "A b c".
    public List<KeyValuePair<string, string>> Pairs(string argument)
    {
        var words = DockerfileWords.Split(argument, Words.Escape).Select(word => word.Split('=', 2)).ToList();
        if (words[0].Length == 1 && Cut(argument) is (var name, { Length: > 0 } value))
        {
            words = [[name, value]];
        }

        return words.ConvertAll(word => word.Length == 2 ? KeyValuePair.Create(Word(word[0]), Words.Expand(word[1]))
            : throw new FormatException($"\"{word[0]}\" is not of the form NAME=value"));
    }

    [JsonSerializable(typeof(string[]))]
    private sealed partial class WordsJson : JsonSerializerContext;
}
