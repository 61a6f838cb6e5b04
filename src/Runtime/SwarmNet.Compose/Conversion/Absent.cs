namespace SwarmNet.Compose.Conversion;

/// <summary>What says nothing is left out, so that a meaning has one specification.</summary>
internal static class Absent
{
    public static List<T>? OrNull<T>(this IEnumerable<T> items) => items.ToList() is { Count: > 0 } list ? list : null;
}
