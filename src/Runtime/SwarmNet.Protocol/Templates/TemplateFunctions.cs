using System.Globalization;
using System.Text;

namespace SwarmNet.Protocol.Templates;

/// <summary>The functions that text/template has itself.</summary>
internal static class TemplateFunctions
{
    private static readonly HashSet<string> s_names = new(StringComparer.Ordinal)
    {
        "and", "or", "not", "eq", "ne", "lt", "le", "gt", "ge", "index", "len", "slice", "print", "printf", "println", "call", "html", "js", "urlquery",
    };

    public static bool Exists(string name) => s_names.Contains(name);

    /// <summary>All but <c>and</c> and <c>or</c>, which do not evaluate all of their arguments.</summary>
    public static object? Call(string name, IReadOnlyList<object?> args, TemplateBudget budget)
    {
        switch (name)
        {
            case "len":
                return TemplateValue.Length(One(name, args));
            case "not":
                return !TemplateValue.IsTrue(One(name, args));
            case "eq":
                return args.Skip(1).Any(arg => TemplateValue.AreEqual(args[0], arg));
            case "ne":
                return !TemplateValue.AreEqual(args[0], At(name, args, 1));
            case "lt" or "le" or "gt" or "ge":
                var order = TemplateValue.Compare(args[0], At(name, args, 1))
                    ?? throw new TemplateException($"error calling {name}: incompatible types for comparison");
                return name switch { "lt" => order < 0, "le" => order <= 0, "gt" => order > 0, _ => order >= 0 };
            case "index":
                return args.Skip(1).Aggregate(args[0], TemplateValue.Index);
            case "slice":
                var text = args[0] as string ?? Text(args[0], budget);
                var from = args.Count > 1 ? Number(name, args[1]) : 0;
                var to = args.Count > 2 ? Number(name, args[2]) : text.Length;
                return from >= 0 && from <= to && to <= text.Length
                    ? text[(int)from..(int)to]
                    : throw new TemplateException($"error calling slice: index out of range: {to}");
            case "print":
                return Print(args, budget);
            case "println":
                return string.Join(' ', args.Select(arg => Text(arg, budget))) + "\n";
            case "printf":
                return Format(args[0] as string ?? Text(args[0], budget), args, budget);
            default:
                throw new TemplateException($"error calling {name}: the function is not supported");
        }
    }

    private static object? One(string name, IReadOnlyList<object?> args) =>
        args.Count == 1 ? args[0] : throw new TemplateException($"wrong number of args for {name}: want 1 got {args.Count}");

    private static object? At(string name, IReadOnlyList<object?> args, int at) =>
        at < args.Count ? args[at] : throw new TemplateException($"wrong number of args for {name}: want {at + 1} got {args.Count}");

    private static long Number(string name, object? value) =>
        value is long number ? number : throw new TemplateException($"error calling {name}: {TemplateValue.Print(value)} is not an integer");

    /// <summary>The value's text, paid for at once: there may be many arguments.</summary>
    private static string Text(object? value, TemplateBudget budget)
    {
        var text = TemplateValue.Print(value);
        budget.Make(text.Length);
        return text;
    }

    private static string Print(IReadOnlyList<object?> args, TemplateBudget budget)
    {
        var result = new StringBuilder();
        for (var i = 0; i < args.Count; i++)
        {
            // fmt.Print puts a blank between operands when neither is a string.
            if (i > 0 && args[i] is not string && args[i - 1] is not string)
            {
                result.Append(' ');
            }

            result.Append(Text(args[i], budget));
        }

        return result.ToString();
    }

    private static string Format(string format, IReadOnlyList<object?> args, TemplateBudget budget)
    {
        var result = new StringBuilder();
        var next = 1;
        for (var i = 0; i < format.Length; i++)
        {
            if (format[i] != '%')
            {
                result.Append(format[i]);
                continue;
            }

            var start = ++i;
            while (i < format.Length && (format[i] is '-' or '+' or '.' or '#' || char.IsAsciiDigit(format[i])))
            {
                i++;
            }

            if (i >= format.Length)
            {
                result.Append("%!(NOVERB)");
                break;
            }

            if (format[i] == '%')
            {
                result.Append('%');
                continue;
            }

            if (next >= args.Count)
            {
                result.Append("%!").Append(format[i]).Append("(MISSING)");
                continue;
            }

            result.Append(FormatOne(format[start..i], format[i], args[next++], budget));
        }

        return result.ToString();
    }

    private static string FormatOne(string flags, char verb, object? value, TemplateBudget budget)
    {
        var left = flags.StartsWith('-');
        var numbers = flags.TrimStart('-', '+', '#').Split('.');
        var zero = numbers[0].StartsWith('0');
        _ = int.TryParse(numbers[0], NumberStyles.None, CultureInfo.InvariantCulture, out var width);
        var precision = numbers.Length > 1 && int.TryParse(numbers[1], NumberStyles.None, CultureInfo.InvariantCulture, out var digits) ? digits : -1;
        budget.Make((long)width + Math.Max(precision, 0));
        var text = verb switch
        {
            'q' => TemplateText.Quote(Text(value, budget)),
            'x' when value is long number => number.ToString("x", CultureInfo.InvariantCulture),
            'X' when value is long number => number.ToString("X", CultureInfo.InvariantCulture),
            'f' when value is double or long =>
                Convert.ToDouble(value, CultureInfo.InvariantCulture).ToString("F" + (precision < 0 ? 6 : precision), CultureInfo.InvariantCulture),
            'd' when value is string => $"%!d(string={Text(value, budget)})",
            _ => Text(value, budget),
        };
        if (verb is 's' or 'v' && precision >= 0 && text.Length > precision)
        {
            text = text[..precision];
        }

        return left ? text.PadRight(width) : text.PadLeft(width, zero && verb is 'd' or 'x' or 'f' ? '0' : ' ');
    }
}
