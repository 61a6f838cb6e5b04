using System.Globalization;
using System.Text.RegularExpressions;

namespace SwarmNet.Engine.Volumes;

/// <summary>The names of the volumes that <c>down -v</c> has set aside. The name is the only mark, so one rename does it all.</summary>
internal static partial class SetAsideNames
{
    // With the suffix, it still fits into a file's name.
    private const int MaxKept = 225;

    public static string For(string volume, DateTimeOffset now) =>
        string.Create(CultureInfo.InvariantCulture, $"{volume[..Math.Min(volume.Length, MaxKept)]}.set-aside-{now:yyyyMMdd-HHmmss-fff}");

    public static bool Matches(string name) => Suffix().IsMatch(name);

    /// <summary>The name that the volume had; null if it was not set aside.</summary>
    public static string? OriginalOf(string name) => Suffix().Match(name) is { Success: true } suffix ? name[..suffix.Index] : null;

    [GeneratedRegex(@"\.set-aside-[0-9]{8}-[0-9]{6}-[0-9]{3}\z")]
    private static partial Regex Suffix();
}
