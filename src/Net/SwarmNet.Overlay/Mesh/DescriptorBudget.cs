using System.Globalization;

namespace SwarmNet.Overlay.Mesh;

/// <summary>Sockets that only hold a published port may take half of the process's file descriptors.</summary>
public static class DescriptorBudget
{
    private const string Row = "Max open files";

    /// <summary>The process's soft limit of file descriptors, as it is now.</summary>
    public static long Limit =>
        File.ReadLines("/proc/self/limits").FirstOrDefault(static line => line.StartsWith(Row, StringComparison.Ordinal)) is { } row
        && long.TryParse(row[Row.Length..].TrimStart().Split(' ')[0], CultureInfo.InvariantCulture, out long limit)
            ? limit
            : int.MaxValue;

    /// <summary>The kernel hands out the lowest free number, so a descriptor's number tells how many are in use at least.</summary>
    internal static bool Allows(int descriptor) => descriptor < Limit / 2;
}
