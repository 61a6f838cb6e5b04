using System.Globalization;

namespace SwarmNet.Compose.Notation;

/// <summary>CPUs and bytes as Compose files and flags give them. What is none throws <see cref="FormatException"/> with Docker's words.</summary>
public static class Quantity
{
    /// <summary>A number of CPUs in units of 10^-9.</summary>
    public static long NanoCpus(string text)
    {
        decimal value;
        var slash = text.IndexOf('/', StringComparison.Ordinal);
        if (slash > 0 && decimal.TryParse(text.AsSpan(0, slash), NumberStyles.Float, CultureInfo.InvariantCulture, out var numerator)
            && decimal.TryParse(text.AsSpan(slash + 1), NumberStyles.Float, CultureInfo.InvariantCulture, out var denominator) && denominator >= 1)
        {
            value = numerator / denominator;
        }
        else if (!decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out value))
        {
            throw new FormatException($"failed to parse {text} as a rational number");
        }

        var nano = Math.Abs(value) <= 1_000_000_000 ? value * 1_000_000_000 : throw new FormatException("value is too large");
        return nano == decimal.Truncate(nano) ? (long)nano : throw new FormatException("value is too precise");
    }

    /// <summary>Bytes as <see cref="Bytes"/>, or -1 for no limit.</summary>
    public static long Swap(string text) => text == "-1" ? -1 : Bytes(text);

    /// <summary>Bytes with a binary suffix: <c>64M</c> is 64·2^20 (units.RAMInBytes).</summary>
    public static long Bytes(string text)
    {
        var digits = text.AsSpan().LastIndexOfAnyInRange('0', '9') + 1;
        if (digits == 0)
        {
            throw new FormatException($"invalid size: '{text}'");
        }

        var suffix = text[digits..].Trim().ToLowerInvariant();
        if (!decimal.TryParse(text.AsSpan(0, digits), NumberStyles.AllowDecimalPoint | NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            || number < 0)
        {
            throw new FormatException($"invalid size: '{text}'");
        }

        var power = suffix switch
        {
            "" or "b" => 0,
            "k" or "kb" or "kib" => 1,
            "m" or "mb" or "mib" => 2,
            "g" or "gb" or "gib" => 3,
            "t" or "tb" or "tib" => 4,
            "p" or "pb" or "pib" => 5,
            _ => throw new FormatException($"invalid suffix: '{suffix}'"),
        };
        var unit = 1L << (10 * power);
        return number <= long.MaxValue / unit ? (long)(number * unit) : throw new FormatException($"invalid size: '{text}' is too large");
    }
}
