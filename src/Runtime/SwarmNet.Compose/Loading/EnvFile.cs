using System.Text;
using SwarmNet.Compose.Yaml;

namespace SwarmNet.Compose.Loading;

/// <summary>Files of variables in Compose's dialect (Compose Specification, "env_file format"). Errors never show a value: it may be a password.</summary>
internal static class EnvFile
{
    /// <summary>Adds a file's variables to those of the files before it, which its values may refer to.</summary>
    /// <param name="entry">The long form of <c>env_file</c>: <c>path</c>, <c>required</c>, <c>format</c>.</param>
    /// <param name="scope">Has the variables for interpolation, and for names without a value.</param>
    /// <param name="variables">Changed in place.</param>
    /// <param name="isOfService">Whether <c>docker stack</c> reads the file too. It takes every value literally.</param>
    public static void Read(Node entry, Scope scope, Dictionary<string, Node> variables, bool isOfService = false)
    {
        var path = (entry["path"] ?? entry).Text!;
        var isRaw = entry["format"]?.Text == "raw";
        var asCompose = scope.Sources.Options.HasComposeMeaning && !isRaw;
        var lines = scope.Sources.Text(path, entry.At, isRequired: entry["required"]?.Text != "false")
            .Split(["\r\n", "\n", "\r"], StringSplitOptions.None);
        var file = scope.Sources.Display(path);
        scope = scope.WithDefaults(name => variables.GetValueOrDefault(name)?.Text);
        for (var i = 0; i < lines.Length; i++)
        {
            var line = lines[i].TrimStart();
            if (line is "" or ['#', ..])
            {
                continue;
            }

            var at = new SourcePosition(file, i + 1, lines[i].Length - line.Length + 1);
            var parts = Split(line, asCompose);
            var name = parts[0].Trim();
            if (asCompose && name.Length == 0)
            {
                scope.Sources.Warn(at, "a line without a name is ignored: write NAME=VALUE");
                continue;
            }

            if (name.Length is 0 or > YamlReader.MaxKeyLength || name.Any(char.IsWhiteSpace))
            {
                throw new ComposeException(at, "expected NAME=VALUE, with a name without blanks");
            }

            if (asCompose && parts is [_, var written])
            {
                WarnOfOtherReading(name, written, at, scope.Sources);
            }

            var value = parts.Length == 1 ? scope.Variables(name)
                : isRaw ? parts[1]
                : isOfService ? Compared(name, parts[1], lines, ref i, at, scope with { ConfidentialName = name })
                : Value(parts[1], lines, ref i, at, scope);
            if (value is not null)
            {
                variables[name] = scope.Sources.Spend(Node.Scalar(at, value));
            }
        }
    }

    /// <summary>A line's name, and its value if it has one.</summary>
    private static string[] Split(string line, bool asCompose)
    {
        var statement = line.Split([' ', '\t'], 2) is ["export", var rest] ? rest : line;
        var parts = statement.Split('=', 2);
        var usesColon = parts[0].Contains(": ", StringComparison.Ordinal) || (asCompose && parts.Length == 1);
        return usesColon ? statement.Split(':', 2) : parts;
    }

    /// <summary>Compose reads these lines in a way that nobody means, and deployed projects rely on the evident meaning.</summary>
    private static void WarnOfOtherReading(string name, string written, SourcePosition at, Sources sources)
    {
        if (written.Split(" #", 2) is [var before, _] && string.IsNullOrWhiteSpace(before))
        {
            sources.Warn(at, $"{name} is empty, but Compose takes the comment after it for its value: move the comment, or use quotes");
        }

        if (name.Split(':') is [var start, _, ..])
        {
            sources.Warn(at, $"this name goes up to the =, but Compose ends it at the colon after {start}: set it under \"environment\"");
        }
    }

    private static string Value(string written, string[] lines, ref int index, SourcePosition at, Scope scope)
    {
        var text = written.TrimStart() is ['"' or '\'', ..] quoted
            ? Unquote(quoted, lines, ref index, at, scope.Sources.Options.HasComposeMeaning)
            : written.Split(" #")[0].Trim();
        return Interpolation.Expand(text, at, scope);
    }

    /// <summary>Compose's value, with a warning if that of <c>docker stack</c> differs; the latter if Compose cannot read it.</summary>
    private static string Compared(string name, string written, string[] lines, ref int index, SourcePosition at, Scope scope)
    {
        var first = index;
        try
        {
            var value = Value(written, lines, ref index, at, scope);
            if (value != written && !scope.Sources.Options.HasComposeMeaning)
            {
                scope.Sources.Warn(at, $"{name} differs from what docker stack sets: quotes, $, # and spaces are read as Compose reads "
                    + "them. To keep the value as it is written, give this env_file \"format: raw\"");
            }

            return value;
        }
        catch (ComposeException error) when (!error.Message.Contains(Interpolation.Required, StringComparison.Ordinal))
        {
            index = first;
            scope.Sources.Warn(at, $"{name} is taken as it is written, as by docker stack: Compose cannot read its quotes or its ${{");
            return written;
        }
    }

    /// <summary>What stands between the quotes, over as many lines as it takes, with <c>$$</c> for each dollar sign that is to stay.</summary>
    private static string Unquote(string first, string[] lines, ref int index, SourcePosition at, bool asCompose)
    {
        var quote = first[0];
        var value = new StringBuilder();
        var rest = first.AsSpan(1);
        while (!rest.StartsWith(quote))
        {
            if (rest.IsEmpty)
            {
                rest = ++index < lines.Length ? lines[index] : throw new ComposeException(at, $"the {quote} that this value starts with is not closed");
                value.Append('\n');
                continue;
            }

            if (asCompose && quote == '"' && rest is ['\\', '0', >= '0' and <= '3', >= '0' and <= '7', >= '0' and <= '7', ..])
            {
                value.Append((char)Convert.ToByte(rest[2..5].ToString(), 8));
                rest = rest[5..];
                continue;
            }

            var escaped = rest is not ['\\', var next, ..] ? null : (quote, next) switch
            {
                _ when next == quote => $"{quote}",
                ('"', 'n') => "\n",
                ('"', 'r') => "\r",
                ('"', 't') => "\t",
                ('"', '\\') => "\\",
                ('"', '$') => "$$",
                ('"', 'a') when asCompose => "\a",
                ('"', 'b') when asCompose => "\b",
                ('"', 'f') when asCompose => "\f",
                ('"', 'v') when asCompose => "\v",
                ('\'', '\\') when asCompose => @"\\",
                _ => null,
            };
            value.Append(escaped ?? (quote == '\'' && rest[0] == '$' ? "$$" : rest[..1]));
            rest = rest[(escaped is null ? 1 : 2)..];
        }

        return rest[1..].TrimStart() is "" or ['#', ..] ? value.ToString() : throw new ComposeException(at, $"expected the line's end after the closing {quote}");
    }
}
