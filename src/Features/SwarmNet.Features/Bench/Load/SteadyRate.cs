namespace SwarmNet.Features.Bench.Load;

/// <summary>How much the streams of a sample had delivered at one moment.</summary>
internal readonly record struct StreamMark(double Seconds, long Bytes);

/// <summary>
/// Decides when streams are steady. The first third of their time is left out, because it has TCP's slow start and a shaper's burst. The
/// other two thirds must have the same rate. Pure.
/// </summary>
internal static class SteadyRate
{
    private const double Tolerance = 0.05;

    // Bytes arrive in segments of up to 64 KiB.
    private const long MinBytes = 2 << 20;

    /// <summary>The time and the bytes of the last two thirds. The marks are evenly spaced, and there are at least four.</summary>
    public static StreamMark Measured(List<StreamMark> marks) => Between(marks, 1, 3);

    public static bool IsSteady(List<StreamMark> marks)
    {
        var (earlier, later) = (RateOf(Between(marks, 1, 2)), RateOf(Between(marks, 2, 3)));
        return Math.Abs(earlier - later) < Tolerance * Math.Max(earlier, later);
    }

    public static bool IsEnough(List<StreamMark> marks) => Measured(marks).Bytes >= MinBytes && IsSteady(marks);

    private static double RateOf(StreamMark part) => part.Bytes / part.Seconds;

    private static StreamMark Between(List<StreamMark> marks, int fromThird, int toThird)
    {
        var third = (marks.Count - 1) / 3;
        var (first, last) = (marks[^(1 + ((3 - fromThird) * third))], marks[^(1 + ((3 - toThird) * third))]);
        return new(last.Seconds - first.Seconds, last.Bytes - first.Bytes);
    }
}
