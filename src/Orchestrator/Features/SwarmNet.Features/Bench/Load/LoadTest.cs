namespace SwarmNet.Features.Bench.Load;

/// <summary>The kinds of load, by their names in flags and reports.</summary>
internal static class LoadTest
{
    public const string Stream = "stream";
    public const string Streams = "streams";
    public const string RequestResponse = "rr";
    public const string Connect = "connect";
    public const string Udp = "udp";
    public const string Dns = "dns";

    public const int MaxStreams = 64;
    public const double MaxSeconds = 30;

    /// <summary>The tests that run against a <see cref="LoadServer"/>.</summary>
    public static IReadOnlyList<string> OfServer { get; } = [Stream, Streams, RequestResponse, Connect, Udp];
}
