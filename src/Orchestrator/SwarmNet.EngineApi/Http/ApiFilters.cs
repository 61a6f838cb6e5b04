using System.Text;
using System.Text.Json;
using SwarmNet.EngineApi.Json;
using SwarmNet.Grammar;

namespace SwarmNet.EngineApi.Http;

/// <summary>
/// The <c>filters</c> parameter: JSON, <c>{"key":["value"]}</c> or <c>{"key":{"value":true}}</c>. Values of one key are
/// alternatives, keys must all hold.
/// </summary>
internal sealed class ApiFilters
{
    private readonly SortedDictionary<string, List<string>> entries = new(StringComparer.Ordinal);

    /// <summary>Matches the values that are patterns.</summary>
    public FilterPatterns Patterns { get; } = new();

    /// <summary>Parses the parameter. Throws <see cref="ApiException"/> with Go's sentence.</summary>
    public static ApiFilters Parse(string text)
    {
        var filters = new ApiFilters();
        if (text.Length == 0)
        {
            return filters;
        }

        var bytes = Encoding.UTF8.GetBytes(text);
        if (GoJsonSyntax.Check(bytes) is { } error)
        {
            throw new ApiException(400, error);
        }

        try
        {
            using var document = JsonDocument.Parse(bytes);
            filters.Read(document.RootElement);
        }
        catch (InvalidOperationException)
        {
            throw new ApiException(400, "invalid filter");
        }

        return filters;
    }

    /// <summary>Refuses keys that the list does not know.</summary>
    public ApiFilters Allow(params ReadOnlySpan<string> keys)
    {
        foreach (var key in entries.Keys)
        {
            if (!keys.Contains(key))
            {
                throw new ApiException(400, $"Invalid filter '{key}'");
            }
        }

        return this;
    }

    /// <summary>The keys that are given.</summary>
    public IEnumerable<string> Keys => entries.Keys;

    /// <summary>True when the key is given.</summary>
    public bool Has(string key) => entries.ContainsKey(key);

    /// <summary>The values of a key, empty when it is not given.</summary>
    public IReadOnlyList<string> Values(string key) => entries.TryGetValue(key, out var values) ? values : [];

    /// <summary>The value of a key that is true or false; null when it is not given. Throws <see cref="ApiException"/> for anything else.</summary>
    /// <param name="key">The key.</param>
    /// <param name="refusal">What Docker says of a wrong value, where it has a sentence of its own.</param>
    public bool? Flag(string key, string? refusal = null)
    {
        if (!entries.TryGetValue(key, out var values))
        {
            return null;
        }

        var isTrue = values.Exists(value => value is "1" or "true");
        return isTrue != values.Exists(value => value is "0" or "false")
            ? isTrue
            : throw new ApiException(400, refusal ?? $"invalid filter '{key}=[{string.Join(' ', values)}]'");
    }

    /// <summary>As <see cref="Flag"/>, for a key with at most one value, in any spelling of Go's <c>strconv.ParseBool</c>.</summary>
    public bool? Switch(string key) => Values(key) switch
    {
        [] => null,
        [var word] when BooleanText.Parse(word) is { } value => value,
        ["1" or "true", "1" or "true"] => true,
        ["0" or "false", "0" or "false"] => false,
        var words => throw new ApiException(400, $"invalid filter '{key}=[{string.Join(' ', words)}]'"),
    };

    /// <summary>The moment that a key names, as a time or as a duration back from now; null when it is not given. Throws <see cref="ApiException"/> for anything else.</summary>
    public DateTimeOffset? Moment(string key, DateTimeOffset now) => Values(key).Count > 1
        ? throw new ApiException(400, $"more than one {key} filter specified") : Moments(key, now).SingleOrDefault();

    /// <summary>As <see cref="Moment"/>, for a key that may have several values.</summary>
    public IEnumerable<DateTimeOffset?> Moments(string key, DateTimeOffset now) => Values(key).Select(
        text => GoTime.TryParse(text, now, out var time) ? (DateTimeOffset?)time
            : throw new ApiException(400, $"failed to parse value as time or duration: \"{text}\""));

    /// <summary>The test that all prune routes apply to labels and creation time: <c>label</c>, <c>label!</c> and <c>until</c>.</summary>
    public Func<IReadOnlyDictionary<string, string>, DateTimeOffset?, bool> Prunable(DateTimeOffset now)
    {
        // To guess what a time means, or to ignore it, would delete more than was asked for.
        if (Has("until") && (Values("until").Count == 0 || Values("until").Any(GoTime.IsLooseDate)))
        {
            throw new ApiException(
                400,
                $"failed to parse value as time or duration: \"{string.Concat(Values("until"))}\": give one such as 24h or 2006-01-02");
        }

        var until = Moment("until", now);
        return (labels, created) => (until is null || created <= until)
            && HasLabels("label", labels) && !(Has("label!") && HasLabels("label!", labels));
    }

    /// <summary>
    /// A test of whether an object's value is among those of a key that has a fixed set of words; any will do when the key is not given.
    /// Throws <see cref="ApiException"/> for a word that is none of them; an empty one does not count, as in Docker.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="parse">The value of a word, null when it is none.</param>
    public Func<T, bool> AnyOf<T>(string key, Func<string, T?> parse)
        where T : struct
    {
        var wanted = Values(key).Where(word => word.Length > 0)
            .Select(word => parse(word) ?? throw new ApiException(400, $"Invalid {key} filter: '{word}'")).ToHashSet();
        return value => wanted.Count == 0 || wanted.Contains(value);
    }

    /// <summary>Refuses a value of the key that is none of <paramref name="words"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="what">What the words are, for the message.</param>
    /// <param name="words">All that there are.</param>
    public void AllowValues(string key, string what, params ReadOnlySpan<string> words)
    {
        foreach (var value in Values(key))
        {
            if (!words.Contains(value))
            {
                throw new ApiException(
                    400, $"invalid filter '{key}={value}': invalid value for {what} ({value}): must be one of {string.Join(", ", words)}");
            }
        }
    }

    /// <summary>True when the key is not given or one of its values satisfies <paramref name="matches"/>.</summary>
    public bool Match(string key, Func<string, bool> matches) => Values(key) is var values && (values.Count == 0 || values.Any(matches));

    /// <summary>As <see cref="Match"/>, for the keys that select nothing in Docker when they have no values.</summary>
    public bool MatchSome(string key, Func<string, bool> matches) => !Has(key) || Values(key).Any(matches);

    /// <summary>True when the key is not given or one of its values, a regular expression, matches the text.</summary>
    public bool IsMatch(string key, string text) => Match(key, expression => Patterns.IsMatch(expression, text));

    /// <summary>True when the key is not given or has exactly this value.</summary>
    public bool Is(string key, string value) => Match(key, wanted => wanted == value);

    /// <summary>True when the key is not given or one of its values begins the text.</summary>
    public bool IsPrefix(string key, string text) => Match(key, prefix => text.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>True when the key is not given or <em>every</em> value, <c>name</c> or <c>name=value</c>, is among the labels.</summary>
    public bool HasLabels(string key, IReadOnlyDictionary<string, string> labels) => Values(key).Select(wanted => wanted.Split('=', 2))
        .All(wanted => labels.TryGetValue(wanted[0], out var value) && (wanted.Length == 1 || wanted[1] == value));

    /// <summary>As <see cref="HasLabels"/>, for SwarmKit's objects: there <c>name=</c> matches any value.</summary>
    public bool Labels(string key, IReadOnlyDictionary<string, string> labels)
    {
        foreach (var wanted in Values(key))
        {
            var (name, value) = wanted.IndexOf('=', StringComparison.Ordinal) is >= 0 and var at ? (wanted[..at], wanted[(at + 1)..]) : (wanted, "");
            if (!labels.TryGetValue(name, out var has) || (value.Length > 0 && has != value))
            {
                return false;
            }
        }

        return true;
    }

    private void Read(JsonElement root)
    {
        if (root.ValueKind == JsonValueKind.Null)
        {
            return;
        }

        if (root.ValueKind != JsonValueKind.Object)
        {
            throw new ApiException(400, "invalid filter");
        }

        foreach (var property in root.EnumerateObject())
        {
            var values = entries[property.Name] = [];
            switch (property.Value.ValueKind)
            {
                case JsonValueKind.Array:
                    foreach (var value in property.Value.EnumerateArray())
                    {
                        values.Add(value.GetString() ?? "");
                    }

                    break;
                case JsonValueKind.Object:
                    foreach (var value in property.Value.EnumerateObject())
                    {
                        values.Add(value.Name);
                    }

                    break;
                case JsonValueKind.Null:
                    break;
                default:
                    throw new ApiException(400, "invalid filter");
            }

            entries[property.Name] = [.. values.Distinct()];
        }
    }
}
