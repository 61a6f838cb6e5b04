using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Daemon;

/// <summary>Where the API answers, as Docker writes it: <c>unix:///path</c> or <c>tcp://address:port</c>.</summary>
/// <param name="Text">As given.</param>
/// <param name="EndPoint">What is listened on.</param>
public sealed record ApiAddress(string Text, EndPoint EndPoint)
{
    private const int PlainPort = 2375;

    /// <summary>Whether it is reached over a network.</summary>
    public bool IsTcp => EndPoint is IPEndPoint;

    /// <summary>Reads one. Throws <see cref="FormatException"/> with a sentence.</summary>
    public static ApiAddress Parse(string text)
    {
        if (text.StartsWith("unix://", StringComparison.Ordinal) && Path.IsPathRooted(text["unix://".Length..]))
        {
            return new ApiAddress(text, new UnixDomainSocketEndPoint(text["unix://".Length..]));
        }

        if (text.StartsWith("tcp://", StringComparison.Ordinal) && ParseEndPoint(text["tcp://".Length..].TrimEnd('/')) is { } endPoint)
        {
            return new ApiAddress(text, endPoint.Port == 0 ? new IPEndPoint(endPoint.Address, PlainPort) : endPoint);
        }

        throw new FormatException($"\"{text}\" is no address to answer at: unix:///PATH and tcp://ADDRESS:PORT are");
    }

    /// <inheritdoc />
    public override string ToString() => Text;

    /// <summary>Reads <c>[ADDRESS][:PORT]</c>: without an address all of IPv4, without a port 0. Null when it is none.</summary>
    internal static IPEndPoint? ParseEndPoint(string text) =>
        IPEndPoint.TryParse(text.StartsWith(':') ? "0.0.0.0" + text : text.Replace("localhost", "127.0.0.1", StringComparison.Ordinal), out var endPoint) ? endPoint : null;
}
