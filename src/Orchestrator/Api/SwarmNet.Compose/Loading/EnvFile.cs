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
        var lines = scope.Sources.Text(path, entry.At, isRequired: entry["required"]?.Text != "false")
            .Split(["\r\n", "\n", "\r"], StringSplitOptions.None);
        var file = scope.Sources.Display(path);
        scope = scope.WithDefaults(name => variables.GetValueOrDefault(name)?.Text) with { IsConfidential = isOfService };
        for (var i = 0; i < lines.Length; i++)
        {
            var line = lines[i].TrimStart();
            if (line is "" or ['#', ..])
            {
                continue;
            }

            var at = new SourcePosition(file, i + 1, lines[i].Length - line.Length + 1);
            var parts = (line.StartsWith("export ", StringComparison.Ordinal) ? line[7..] : line).Split(line.Split('=')[0].Contains(": ", StringComparison.Ordinal) ? ':' : '=', 2);
            var name = parts[0].Trim();
            if (name.Length is 0 or > YamlReader.MaxKeyLength || name.Any(char.IsWhiteSpace))
            {
                throw new ComposeException(at, "expected NAME=VALUE, with a name without blanks");
            }

            var value = parts.Length == 1 ? scope.Variables(name)
                : isRaw ? parts[1]
                : isOfService ? Compared(name, parts[1], lines, ref i, at, scope)
                : Value(parts[1], lines, ref i, at, scope);
            if (value is not null)
            {
                variables[name] = scope.Sources.Spend(Node.Scalar(at, value));
            }
        }
    }

    private static string Value(string written, string[] lines, ref int index, SourcePosition at, Scope scope) => Interpolation.Expand(
        written.TrimStart() is ['"' or '\'', ..] quoted ? Unquote(quoted, lines, ref index, at) : written.Split(" #")[0].Trim(), at, scope);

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
    private static string Unquote(string first, string[] lines, ref int index, SourcePosition at)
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

            var escaped = rest is not ['\\', var next, ..] ? null : (quote, next) switch
            {
                _ when next == quote => $"{quote}",
                ('"', 'n') => "\n",
                ('"', 'r') => "\r",
                ('"', 't') => "\t",
                ('"', '\\') => "\\",
                ('"', '$') => "$$",
                _ => null,
            };
            value.Append(escaped ?? (quote == '\'' && rest[0] == '$' ? "$$" : rest[..1]));
            rest = rest[(escaped is null ? 1 : 2)..];
        }

        return rest[1..].TrimStart() is "" or ['#', ..] ? value.ToString() : throw new ComposeException(at, $"expected the line's end after the closing {quote}");
    }
}
