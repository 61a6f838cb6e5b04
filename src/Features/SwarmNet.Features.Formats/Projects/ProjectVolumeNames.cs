using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace SwarmNet.Features.Projects;

/// <summary>
/// The names of the volumes that <c>swarm up</c> makes. They begin with <c>STACK_.</c>, and spell a path with <c>-</c> for each slash:
/// <c>./data/db</c> is <c>shop_.-data-db</c>. The spelling can be reversed, so the volumes alone say which paths a stack has used.
/// </summary>
internal static partial class ProjectVolumeNames
{
    /// <summary>Old copies keep only so much of a name.</summary>
    public const int MaxLength = 200;

    /// <summary>Ends the name of a volume that each replica has for itself.</summary>
    public const string Slot = ".{{.Task.Slot}}";

    /// <summary>One replica's name of a mount's volume.</summary>
    public static string OfSlot(string source, string slot) => source.Replace(Slot[1..], slot, StringComparison.Ordinal);

    public static string PrefixOf(string stack) => stack + "_.";

    /// <param name="stack">The stack.</param>
    /// <param name="path">Relative to the project: <c>.</c>, <c>./data</c> or <c>../shared</c>.</param>
    public static string OfPath(string stack, string path) => $"{stack}_{Encode(path)}";

    /// <summary>The volume of each replica for an anonymous volume or an image's <c>VOLUME</c>, without the replica's number.</summary>
    public static string OfTarget(string stack, string service, string target) => PrefixOf(stack) + Encode(service + target);

    /// <summary>A name that says whose volume had a path.</summary>
    public static string Spell(string owner, string path) => owner + Encode(path);

    /// <summary>Whether a volume is one of <see cref="OfTarget"/> for a service, which is given by its name in the swarm.</summary>
    public static bool IsAnonymousOf(string stack, string service, string volume) =>
        service.StartsWith(stack + "_", StringComparison.Ordinal)
        && volume.StartsWith(OfTarget(stack, service[(stack.Length + 1)..], "/"), StringComparison.Ordinal);

    public static bool IsOldCopy(string volume) => OldCopy().IsMatch(volume);

    /// <summary>The reverse of <see cref="OfPath"/>; null for any other volume.</summary>
    public static string? PathOf(string stack, string volume)
    {
        if (!volume.StartsWith(PrefixOf(stack), StringComparison.Ordinal) || IsOldCopy(volume))
        {
            return null;
        }

        var bytes = Token().Matches(volume, stack.Length + 1).Select(token => token.Value switch
        {
            "-" => (byte)'/',
            ['_', _, _] => byte.Parse(token.ValueSpan[1..], NumberStyles.HexNumber, CultureInfo.InvariantCulture),
            _ => (byte)token.Value[^1],
        });
        var path = Encoding.UTF8.GetString([.. bytes]);
        return path.Split('/')[0] is "." or ".." && OfPath(stack, path) == volume ? path : null;
    }

    private static string Encode(string text) => string.Concat(Encoding.UTF8.GetBytes(text).Select(one => (char)one switch
    {
        '/' => "-",
        '-' or '_' => $"_{(char)one}",
        var plain when plain == '.' || char.IsAsciiLetterOrDigit(plain) => $"{plain}",
        _ => $"_{one:x2}",
    }));

    [GeneratedRegex("_[0-9a-f]{2}|_[-_]|.")]
    private static partial Regex Token();

    [GeneratedRegex(@"\.replaced-\d{8}-\d{6}-\d{3}\z")]
    private static partial Regex OldCopy();
}
