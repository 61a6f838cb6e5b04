using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Perf.DataPlane.Forwarding;

/// <summary>TCP connections, each timed from connect(2) to established and then reset.</summary>
internal static class ConnectLoop
{
    /// <summary>Microseconds of one; NaN when it failed.</summary>
    public static double Time(TrafficPath path)
    {
        var to = new IPEndPoint(IPAddress.Parse(path.Address), path.HttpPort);
        using Socket socket = path.From.CreateSocket(AddressFamily.InterNetwork, SocketType.Stream);
        socket.LingerState = new LingerOption(true, 0); // no TIME_WAIT to run out of ports by
        long start = Stopwatch.GetTimestamp();
        try
        {
            socket.Connect(to);
            return (Stopwatch.GetTimestamp() - start) * 1e6 / Stopwatch.Frequency;
        }
        catch (SocketException)
        {
            return double.NaN;
        }
    }

    /// <summary>The value below which this share of the connects lies that did not fail.</summary>
    public static double Percentile(List<double> times, double share)
    {
        double[] sorted = [.. times.Where(static time => !double.IsNaN(time)).Order()];
        return sorted[Math.Min(sorted.Length - 1, (int)(sorted.Length * share))];
    }
}
