using System.Buffers;
using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;

namespace SwarmNet.EngineApi.Http;

/// <summary>
/// The regular expressions and globs in one request's filters. They run without backtracking, as Go's do, and their number, length and
/// total time are limited.
/// </summary>
internal sealed class FilterPatterns
{
    public const int MaxLength = 1024;
    public const int MaxCount = 256;

    private static readonly SearchValues<char> s_operators = SearchValues.Create(@"\.+*?()|[]{}^$");
    private static readonly TimeSpan s_budget = TimeSpan.FromSeconds(5);

    // Go's syntax that .NET spells differently.
    private static readonly (string Go, string Net)[] s_dialect =
    [
        ("(?P<", "(?<"), ("[:alnum:]", "0-9A-Za-z"), ("[:alpha:]", "A-Za-z"), ("[:digit:]", "0-9"), ("[:lower:]", "a-z"),
        ("[:upper:]", "A-Z"),
        ("[:word:]", "0-9A-Za-z_"), ("[:xdigit:]", "0-9A-Fa-f"), ("[:punct:]", @"!-/:-@\[-`{-~"), ("[:space:]", @"\s"),
    ];

    private readonly Dictionary<string, Regex?> _compiled = new(StringComparer.Ordinal);
    private readonly Stopwatch _spent = new();

    /// <summary>Whether an expression matches anywhere in the text. An invalid one matches only itself, as in Docker.</summary>
    public bool IsMatch(string expression, string text) => expression.AsSpan().ContainsAny(s_operators)
        ? expression == text || Run(Limited(expression), text) == true : text.Contains(expression, StringComparison.Ordinal);

    /// <summary>Go's <c>path.Match</c>: <c>*</c> and <c>?</c> stand for anything but a slash, <c>[a-z]</c> for a class.</summary>
    public bool IsGlobMatch(string glob, string text) => !glob.AsSpan().ContainsAny(@"\*?[") ? glob == text
        : Run(ToExpression(Limited(glob)), text) ?? throw new ApiException(400, $"syntax error in pattern: {glob}");

    private static string Limited(string pattern) =>
        pattern.Length <= MaxLength ? pattern
            : throw new ApiException(400, $"invalid filter: a pattern has more than {MaxLength} characters");

    private static string ToExpression(string glob)
    {
        var expression = new StringBuilder("^");
        var isInClass = false;
        for (var i = 0; i < glob.Length; i++)
        {
            expression.Append(glob[i] switch
            {
                '\\' => ++i < glob.Length ? $"\\u{(int)glob[i]:x4}" : "(",
                '*' when !isInClass => "[^/]*",
                '?' when !isInClass => "[^/]",
                '[' when !isInClass => Bracket(true),
                ']' when isInClass => Bracket(false),
                '^' or '-' when isInClass => glob[i].ToString(),
                var literal => $"\\u{(int)literal:x4}",
            });
        }

        return expression.Append('$').ToString();

        string Bracket(bool isOpening) => (isInClass = isOpening) ? "[" : "]";
    }

    private Regex? Compile(string expression)
    {
        if (_compiled.Count == MaxCount)
        {
            throw new ApiException(400, $"invalid filter: there are more than {MaxCount} patterns");
        }

        try
        {
            var translated = s_dialect.Aggregate(expression, (text, word) => text.Replace(word.Go, word.Net, StringComparison.Ordinal));
            return new Regex(translated, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant, s_budget);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    /// <summary>Null when the expression is invalid.</summary>
    private bool? Run(string expression, string text)
    {
        try
        {
            _spent.Start();
            var regex = _compiled.TryGetValue(expression, out var known) ? known : _compiled[expression] = Compile(expression);
            return _spent.Elapsed < s_budget ? regex?.IsMatch(text) : throw new RegexMatchTimeoutException();
        }
        catch (RegexMatchTimeoutException)
        {
            throw new ApiException(400, $"invalid filter: its patterns take more than {s_budget.TotalSeconds} s; use simpler ones");
        }
        finally
        {
            _spent.Stop();
        }
    }
}
