using System.Text;
using SwarmNet.Compose.Yaml;

namespace SwarmNet.Compose.Loading;

/// <summary>Variables in values (Compose Specification, "Interpolation"). Keys are left alone, and so is what a variable's value has in it.</summary>
internal static class Interpolation
{
    public const int MaxDepth = 32;

    /// <summary>How the error of <c>${NAME:?}</c> begins.</summary>
    public const string Required = "required variable";

    public static Node Apply(Node node, Scope scope) =>
        scope.Sources.Options.SkipInterpolation ? node
        : node.Text is null ? node.Select((_, child) => Apply(child, scope))
        : node.Text.Contains('$', StringComparison.Ordinal) ? Node.Scalar(node.At, Expand(node.Text, node.At, scope)).InPlaceOf(node)
        : node;

    public static string Expand(ReadOnlySpan<char> text, SourcePosition at, Scope scope, int depth = 0)
    {
        if (depth > MaxDepth)
        {
            throw new ComposeException(at, $"variables are nested more than {MaxDepth} deep");
        }

        var result = new StringBuilder();
        while (text.IndexOf('$') is >= 0 and var dollar)
        {
            result.Append(text[..dollar]);
            text = text[(dollar + 1)..];
            var length = text is ['{', ..] ? BracedLength(text, at, scope.Sources) : text is ['$', ..] ? 1 : NameLength(text);
            var value = text[..length] switch
            {
                "" or "$" => "$",
                ['{', .. var inner, _] => Substitute(inner, at, scope, depth),
                var name when depth > 0 && scope.Variables(name.ToString()) is null => Keep(name, at, scope),
                var name when scope.ConfidentialName is not null => scope.Variables(name.ToString()) ?? Drop(at, scope),
                var name => Substitute(name, at, scope, depth),
            };
            scope.Sources.Spend(value.Length, at);
            result.Append(value);
            text = text[length..];
        }

        return result.Append(text).ToString();
    }

    /// <summary>Each use of a variable in a model that was read without interpolation, also inside another one's default.</summary>
    public static IEnumerable<ComposeVariable> VariablesOf(Node node, Sources sources)
    {
        if (node.Text is not { } text)
        {
            return node.Entries.Values.Concat(node.Items).SelectMany(child => VariablesOf(child, sources));
        }

        List<ComposeVariable> found = [];
        for (var rest = text.AsSpan(); rest.IndexOf('$') is >= 0 and var dollar; rest = rest is ['$', ..] ? rest[1..] : rest)
        {
            rest = rest[(dollar + 1)..];
            var expression = rest is ['{', ..] ? rest[1..(BracedLength(rest, node.At, sources) - 1)] : rest[..NameLength(rest)];
            sources.Spend(expression.Length, node.At);
            if (NameLength(expression) is > 0 and var length)
            {
                var (name, rule) = (expression[..length].ToString(), expression[length..].TrimStart(':').ToString());
                found.Add(new(name, rule is ['-', ..] ? rule[1..] : "", rule is ['+', ..] ? rule[1..] : "", rule is ['?', ..]));
            }
        }

        return found;
    }

    /// <summary>Docker's stacks take defaults literally, so people have hashes of passwords in them: <c>${HASH:-$apr1$salt$sum}</c>.</summary>
    private static string Keep(ReadOnlySpan<char> name, SourcePosition at, Scope scope)
    {
        scope.Sources.Warn(at, $"${name} inside of ${{…}} is not set and stays as it is: write $$ for a dollar sign, or ${{{name}}} for a variable");
        return $"${name}";
    }

    /// <summary>A stack has a warning of its own for each value that is not taken as it is written.</summary>
    private static string Drop(SourcePosition at, Scope scope)
    {
        if (scope.Sources.Options.HasComposeMeaning)
        {
            scope.Sources.Warn(at, $"{scope.ConfidentialName} loses a part of its value, because a $ in it starts a variable that is "
                + "not set: put the value in single quotes, or write $$ for a dollar sign");
        }

        return "";
    }

    private static string Substitute(ReadOnlySpan<char> expression, SourcePosition at, Scope scope, int depth)
    {
        var name = expression[..NameLength(expression)].ToString();
        var value = name.Length > 0 ? scope.Variables(name) : throw Malformed(expression, at);
        var rest = expression[name.Length..];
        if (rest is [':', _, ..])
        {
            rest = rest[1..];
            value = value is "" ? null : value;
        }

        if (rest.IsEmpty && value is null)
        {
            scope.Sources.Warn(at, $"the variable {name} is not set and stands for nothing");
        }

        return rest switch
        {
            "" => value ?? "",
            ['-', .. var fallback] => value ?? Expand(fallback, at, scope, depth + 1),
            ['+', .. var replacement] => value is null ? "" : Expand(replacement, at, scope, depth + 1),
            ['?', .. var reason] => value ?? throw new ComposeException(
                at, $"{Required} {name} is missing a value: {(reason.IsEmpty ? "set it, or write it into .env" : Expand(reason, at, scope, depth + 1))}"),
            _ => throw Malformed(expression, at),
        };
    }

    private static int NameLength(ReadOnlySpan<char> text)
    {
        var length = 0;
        while (length < text.Length && (char.IsAsciiLetter(text[length]) || text[length] == '_' || (length > 0 && char.IsAsciiDigit(text[length]))))
        {
            length++;
        }

        return length;
    }

    /// <summary>Up to the brace that matches, for defaults have templates and JSON in them; when none does, up to the first.</summary>
    private static int BracedLength(ReadOnlySpan<char> text, SourcePosition at, Sources sources)
    {
        for (int i = 0, open = 0; i < text.Length; i++)
        {
            open += text[i] == '{' ? 1 : text[i] == '}' ? -1 : 0;
            if (open == 0)
            {
                return i + 1;
            }
        }

        sources.Spend(text.Length, at);
        return text.IndexOf('}') is > 0 and var first ? first + 1 : throw new ComposeException(at, "${ is not closed: add the }, or write $$ for a dollar sign");
    }

    private static ComposeException Malformed(ReadOnlySpan<char> expression, SourcePosition at) => new(
        at, $"expected ${{NAME}}, ${{NAME:-default}}, ${{NAME:?error}} or ${{NAME:+replacement}}, found ${{{expression}}}: write $$ for a dollar sign that is not Compose's");
}
