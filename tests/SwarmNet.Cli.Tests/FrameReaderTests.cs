using System.Buffers.Binary;
using SwarmNet.Cli.Commands;

namespace SwarmNet.Cli.Tests;

[TestFixture]
internal sealed class FrameReaderTests
{
    [Test]
    public void Frames_are_whole_however_they_arrive_and_none_is_held_back([Values(61, 5000, 1 << 20)] int mostPerRead)
    {
        var random = new Random(mostPerRead);
        int[] sizes = [0, 1, 100, 90_000, 3, 200_000, 0, 70_000, 70_000];
        var frames = sizes.Select(size => (random.Next(2) == 0, random.GetItems<byte>([0, 2, 10], size))).ToList();
        List<(bool, byte[])> read = [];
        var shown = 0;
        using var body = new Trickle([.. frames.SelectMany(Framed)], mostPerRead, () => Assert.That(shown, Is.EqualTo(read.Count)));
        var reader = new FrameReader(body, () => shown = read.Count);
        while (reader.TryRead(out var isError, out var frame))
        {
            read.Add((isError, frame.ToArray()));
        }

        Assert.That(read, Is.EqualTo(frames));
    }

    [Test]
    public void A_body_that_ends_within_a_frame_is_an_error([Range(1, 10)] int length)
    {
        using var body = new MemoryStream(Framed((false, [1, 2, 3]))[..length]);
        Assert.That(() => LogStream.Frames(body).ToList(), Throws.TypeOf<EndOfStreamException>());
    }

    private static byte[] Framed((bool IsError, byte[] Bytes) frame)
    {
        byte[] framed = [(byte)(frame.IsError ? 2 : 1), 0, 0, 0, 0, 0, 0, 0, .. frame.Bytes];
        BinaryPrimitives.WriteInt32BigEndian(framed.AsSpan(4), frame.Bytes.Length);
        return framed;
    }

    private sealed class Trickle(byte[] bytes, int most, Action reading) : MemoryStream(bytes)
    {
        public override int Read(Span<byte> buffer)
        {
            reading();
            return base.Read(buffer[..Math.Min(most, buffer.Length)]);
        }
    }
}
