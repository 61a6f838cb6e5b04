using System.Globalization;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Features;

/// <summary>WireGuard paths as <c>doctor</c> and <c>node inspect</c> show them.</summary>
internal static class WireGuardText
{
    /// <summary>For example <c>home1: relayed by edge1, 81.2 ms, MTU 1360, handshake 12 s ago</c>.</summary>
    public static string Line(Json path) => string.Join(", ", Parts(path));

    private static IEnumerable<string> Parts(Json path)
    {
        var state = path.Text("State");
        yield return $"{path.Text("Node")}: {state}{state switch { "direct" => " to ", "relayed" => " by ", _ => "" }}"
            + (state == "down" ? "" : path.Text("Via"));
        if (path.At("RoundTripMs") is { Exists: true } time)
        {
            yield return $"{time.Raw()} ms";
        }

        yield return $"MTU {path.Number("MTU")}";
        yield return DateTimeOffset.TryParse(path.Text("LastHandshake"), CultureInfo.InvariantCulture, out var handshake)
            ? $"handshake {Math.Max(0, (long)(DateTimeOffset.UtcNow - handshake).TotalSeconds)} s ago"
            : "no handshake";
    }
}
