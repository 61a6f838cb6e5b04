using SwarmNet.Features.Bench.Load;

namespace SwarmNet.Features.Bench;

/// <summary>What a run measures on each path.</summary>
/// <param name="Tests">Of <see cref="LoadTest.OfServer"/>.</param>
/// <param name="Seconds">The length of one sample.</param>
/// <param name="Rounds">Each round takes one sample of each test on each path.</param>
/// <param name="Streams">The number of connections of <see cref="LoadTest.Streams"/> and <see cref="LoadTest.Loaded"/>.</param>
/// <param name="Size">The bytes of each request, response and datagram.</param>
internal sealed record BenchSettings(IReadOnlyList<string> Tests, double Seconds, int Rounds, int Streams, int Size = LoadWire.MessageSize)
{
    public const int MaxRounds = 100;

    /// <summary>What is wrong with these settings, or null.</summary>
    public string? FindProblem() =>
        Tests.Count == 0 || Tests.Intersect(LoadTest.OfServer).Count() != Tests.Count
            ? $"the tests must be among {string.Join(", ", LoadTest.OfServer)}, each once"
        : Seconds is not (>= 0.05 and <= LoadTest.MaxSeconds) ? $"a sample must last between 50ms and {LoadTest.MaxSeconds}s"
        : Rounds is < 1 or > MaxRounds ? $"the number of rounds must be between 1 and {MaxRounds}"
        : Streams is < 1 or > LoadTest.MaxStreams ? $"the number of streams must be between 1 and {LoadTest.MaxStreams}"
        : Size is < LoadWire.MessageSize or > LoadTest.MaxSize
            ? $"the message size must be between {LoadWire.MessageSize} and {LoadTest.MaxSize} bytes"
        : null;
}
