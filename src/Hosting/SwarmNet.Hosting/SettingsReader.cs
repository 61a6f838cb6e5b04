using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace SwarmNet.Hosting;

/// <summary>
/// Reads a configuration section without reflection. It collects every value that cannot be read and every key that nobody asked for, so
/// that one start reports all mistakes.
/// </summary>
internal sealed class SettingsReader(IConfiguration section)
{
    private readonly HashSet<string> _known = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<SettingsReader> _children = [];
    private readonly List<string> _problems = [];

    private string Path => (section as IConfigurationSection)?.Path ?? "";

    private IEnumerable<string> Problems => _problems
        .Concat(_children.SelectMany(child => child.Problems))
        .Concat(section.GetChildren().Where(child => !_known.Contains(child.Key)).Select(child =>
            $"{child.Path} is no setting; there are {string.Join(", ", _known.Order(StringComparer.Ordinal))}."));

    /// <summary>An address with a port, or with <paramref name="defaultPort"/> if it names none.</summary>
    public static IPEndPoint ParseEndPoint(string text, int? defaultPort) =>
        IPEndPoint.Parse(text) is var endPoint && (endPoint.Port != 0 || text.EndsWith(":0", StringComparison.Ordinal))
            ? endPoint
            : new IPEndPoint(endPoint.Address, defaultPort ?? throw new FormatException("The address lacks a port."));

    /// <summary>The value of a key, or <paramref name="otherwise"/> if it is absent or wrong.</summary>
    public T Read<T>(string key, T otherwise, Func<string, T> parse)
    {
        _known.Add(key);
        IConfigurationSection child = section.GetSection(key);
        if (child.GetChildren().Any())
        {
            _problems.Add($"{child.Path} takes one value, not a list or a section.");
        }

        return Parse(child.Path, child.Value, otherwise, parse);
    }

    public string Read(string key, string otherwise) => Read(key, otherwise, text => text);

    public T Value<T>(string key, T otherwise)
        where T : IParsable<T> => Read(key, otherwise, text => T.Parse(text, CultureInfo.InvariantCulture));

    public TimeSpan Time(string key, TimeSpan otherwise) => Read(key, otherwise, ParseTime);

    public TimeSpan? Time(string key, TimeSpan? otherwise) => Read(key, otherwise, text => ParseTime(text));

    /// <summary>An array, or one value with commas, which replaces the array as an environment variable would expect.</summary>
    public IReadOnlyList<T> List<T>(string key, Func<string, T> parse)
    {
        _known.Add(key);
        IConfigurationSection list = section.GetSection(key);
        string[] texts = string.IsNullOrEmpty(list.Value)
            ? [.. list.GetChildren().Select(item => item.Value ?? "")]
            : list.Value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (texts.Contains(""))
        {
            _problems.Add($"{list.Path} has an item that is empty or a section.");
        }

        return [.. texts.SelectMany(text => Parse<T[]>(list.Path, text, [], one => [parse(one)]))];
    }

    /// <summary>A section whose keys are the user's own, each with one value.</summary>
    public Dictionary<string, string> Map(string key)
    {
        (_, SettingsReader items) = Section<object?>(key, null, _ => throw new FormatException("It takes keys with values."));
        return section.GetSection(key).GetChildren().ToDictionary(item => item.Key, item => items.Read(item.Key, ""));
    }

    /// <summary>A key that may have both a value and keys below it.</summary>
    public (T Value, SettingsReader Keys) Section<T>(string key, T otherwise, Func<string, T> parse)
    {
        _known.Add(key);
        IConfigurationSection child = section.GetSection(key);
        _children.Add(new SettingsReader(child));
        return (Parse(child.Path, child.Value, otherwise, parse), _children[^1]);
    }

    /// <summary>An array of sections.</summary>
    public IReadOnlyList<SettingsReader> Sections(string key)
    {
        _known.Add(key);
        IConfigurationSection list = section.GetSection(key);
        if (!string.IsNullOrEmpty(list.Value))
        {
            _problems.Add($"{list.Path} takes a list of sections, not a value.");
        }

        SettingsReader[] items = [.. list.GetChildren().Select(item => new SettingsReader(item))];
        _children.AddRange(items);
        return items;
    }

    /// <summary>Notes a missing value, unless the key is there: then it has been reported as wrong.</summary>
    public void Require(string key, bool isSet, string example)
    {
        if (!isSet && string.IsNullOrEmpty(section[key]))
        {
            _problems.Add($"{(Path.Length == 0 ? key : $"{Path}:{key}")} is missing; set it to {example}.");
        }
    }

    /// <summary>The result of <paramref name="make"/>, or <paramref name="otherwise"/> and a problem if the settings do not allow it.</summary>
    public T Try<T>(T otherwise, Func<T> make) => Try(Path, otherwise, make);

    /// <exception cref="OptionsValidationException">There are problems.</exception>
    public void Check<TOptions>()
    {
        if (Problems.ToList() is { Count: > 0 } problems)
        {
            throw new OptionsValidationException(Path, typeof(TOptions), problems);
        }
    }

    /// <summary>For options that were read, and that the component refuses.</summary>
    public OptionsValidationException Refused<TOptions>(ArgumentException error) =>
        new(Path, typeof(TOptions), [$"{Path}: {error.Message}"]);

    // TimeSpan itself would read "5" as five days.
    private static TimeSpan ParseTime(string text) => text.Contains(':', StringComparison.Ordinal)
        ? TimeSpan.Parse(text, CultureInfo.InvariantCulture)
        : throw new FormatException("Write a time as hours:minutes:seconds, such as 00:00:00.5.");

    private T Parse<T>(string path, string? text, T otherwise, Func<string, T> parse) =>
        string.IsNullOrEmpty(text) ? otherwise : Try(path, otherwise, () => parse(text));

    private T Try<T>(string path, T otherwise, Func<T> make)
    {
        try
        {
            return make();
        }
        catch (Exception error) when (error is FormatException or OverflowException or ArgumentException or IOException
            or UnauthorizedAccessException or CryptographicException)
        {
            _problems.Add($"{path}: {error.Message}");
            return otherwise;
        }
    }
}
