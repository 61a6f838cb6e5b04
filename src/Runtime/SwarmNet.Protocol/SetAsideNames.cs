using System.Globalization;
using System.Text.RegularExpressions;

namespace SwarmNet.Engine.Volumes;

/// <summary>The names of the volumes that were set aside. The name is the only mark, so one rename does it all.</summary>
internal static partial class SetAsideNames
{
    // With the suffix, it still fits into a file's name.
    private const int MaxKept = 225;
    private const string TimeFormat = "yyyyMMdd-HHmmss-fff";

    public static string For(string volume, DateTimeOffset now) =>
        $"{volume[..Math.Min(volume.Length, MaxKept)]}.set-aside-{now.ToString(TimeFormat, CultureInfo.InvariantCulture)}";

    public static bool Matches(string name) => Suffix().IsMatch(name);

    /// <summary>The name that the volume had; null if it was not set aside.</summary>
    public static string? OriginalOf(string name) => Suffix().Match(name) is { Success: true } suffix ? name[..suffix.Index] : null;

    /// <summary>When the volume was set aside; null if it was not.</summary>
    public static DateTimeOffset? TimeOf(string name) => Matches(name) && DateTimeOffset.TryParseExact(
        name[^TimeFormat.Length..], TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : null;

    [GeneratedRegex(@"\.set-aside-[0-9]{8}-[0-9]{6}-[0-9]{3}\z")]
    private static partial Regex Suffix();
}
