using System.Globalization;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.WireGuard;

namespace SwarmNet.Cli.Features;

/// <summary>WireGuard paths as <c>doctor</c> and <c>node inspect</c> show them.</summary>
internal static class WireGuardText
{
    /// <summary>For example <c>home1: relayed by edge1, 81.2 ms, MTU 1360, handshake 12 s ago</c>.</summary>
    public static string Line(WireGuardPath path) => string.Join(", ", Parts(path));

    private static IEnumerable<string> Parts(WireGuardPath path)
    {
        yield return $"{path.Node}: {path.State}{path.State switch { "direct" => " to ", "relayed" => " by ", _ => "" }}"
            + (path.State == "down" ? "" : path.Via);
        if (path.RoundTripMs is { } time)
        {
            yield return string.Create(CultureInfo.InvariantCulture, $"{time} ms");
        }

        yield return $"MTU {path.MTU}";
        yield return path.LastHandshake is { } handshake
            ? $"handshake {Math.Max(0, (long)(DateTimeOffset.UtcNow - handshake).TotalSeconds)} s ago"
            : "no handshake";
    }
}
