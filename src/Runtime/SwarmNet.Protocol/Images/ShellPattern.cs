using System.Text.RegularExpressions;

namespace SwarmNet.Engine.Images;

/// <summary>The patterns of <c>${A#pattern}</c> and its relatives, which have the wildcards <c>*</c> and <c>?</c>.</summary>
internal static partial class ShellPattern
{
    private const int MaxPatternChars = 256;
    private const int MaxResultChars = 1 << 20;

    public static string TrimStart(string value, string pattern, bool isGreedy) =>
        Compile($"^{Translate(pattern, isGreedy)}").Replace(value, "", 1);

    public static string TrimEnd(string value, string pattern, bool isGreedy) =>
        Compile($@"^({(isGreedy ? ".*?" : ".*")}){Translate(pattern, isGreedy)}\z").Replace(value, "$1", 1);

    public static string Replace(string value, string pattern, string replacement, bool all) =>
        (long)value.Length * replacement.Length > MaxResultChars ? throw new FormatException("the variables expand to more than 1 MiB")
            : Compile(Translate(pattern, isGreedy: true)).Replace(value, _ => replacement, all ? -1 : 1);

    private static Regex Compile(string expression) => new(expression, RegexOptions.Singleline | RegexOptions.NonBacktracking);

    private static string Translate(string pattern, bool isGreedy) => pattern.Length > MaxPatternChars
        ? throw new FormatException($"a pattern has at most {MaxPatternChars} characters")
        : Token().Replace(pattern, token => token.Value switch
        {
            "*" => isGreedy ? ".*" : ".*?",
            "?" => ".",
            var text => Regex.Escape(text[^1..]),
        });

    [GeneratedRegex(@"\\?.")]
    private static partial Regex Token();
}
