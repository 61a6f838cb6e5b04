using System.Text.RegularExpressions;
using SwarmNet.EngineApi;
using SwarmNet.Grammar;

namespace SwarmNet.Features.Builds;

/// <summary>The patterns of a <c>.dockerignore</c> file. The last one that matches a path, or a folder above it, decides.</summary>
internal sealed partial class IgnoreRules(IEnumerable<string> lines)
{
    private readonly List<(Regex Pattern, string Start, bool IsException)> _rules =
        [.. lines.Where(line => !line.StartsWith('#')).Select(line => line.Trim()).Where(line => line.Length > 0).Select(Parse)];

    /// <param name="path">Relative to the context.</param>
    public bool Ignores(string path) => _rules.FindLast(rule => rule.Pattern.IsMatch(path)) is { Pattern: not null, IsException: false };

    /// <summary>Whether a folder is ignored and no exception can apply to anything in it, so that it need not be read.</summary>
    public bool Prunes(string folder) => Ignores(folder) && !_rules.Exists(rule => rule.IsException
        && (rule.Start.StartsWith(folder + "/", StringComparison.Ordinal) || folder.StartsWith(rule.Start, StringComparison.Ordinal)));

    private static (Regex Pattern, string Start, bool IsException) Parse(string line)
    {
        var isException = line[0] == '!';
        var path = UnixPath.Full(line[(isException ? 1 : 0)..].Trim()).Trim('/');
        var pattern = Token().Replace(path, token => token.Value switch
        {
            "**" when token.Index + 2 == path.Length => ".*",
            "**" when token.Index == 0 => ".*",
            "**" or "**/" => "(.*/)?",
            "*" => "[^/]*",
            "?" => "[^/]",
            ['[', ..] => token.Value,
            var text => Regex.Escape(text is ['\\', _] ? text[1..] : text),
        });
        try
        {
            var start = path[..(path.AsSpan().IndexOfAny(@"*?[\") is >= 0 and var wildcard ? wildcard : path.Length)];
            return line != "!" ? (new Regex($@"^{pattern}(/.*)?\z", RegexOptions.Singleline), start, isException)
                : throw new ApiException(400, "illegal exclusion pattern in .dockerignore: \"!\"");
        }
        catch (ArgumentException)
        {
            throw new ApiException(400, $"syntax error in the pattern \"{line}\" of .dockerignore or COPY");
        }
    }

    [GeneratedRegex(@"\*\*/?|\[(\\.|[^\]])*\]?|\\?.")]
    private static partial Regex Token();
}
