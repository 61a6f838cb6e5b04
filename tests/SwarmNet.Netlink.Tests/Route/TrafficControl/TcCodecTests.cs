using FsCheck.Fluent;
using SwarmNet.Linux;

namespace SwarmNet.Netlink.Route.TrafficControl;

[TestFixture]
public sealed class TcCodecTests
{
    [Test]
    public void What_is_written_is_read() => Property.RoundTrips(
        from sample in Gen.Elements([.. TcSamples.Common, .. TcSamples.Modules])
        from link in Generators.Link
        from other in Generators.Unknown
        from options in Generators.Unknown
        let exact = TimeSpan.FromMicroseconds(link / 128 * 128) // other times are read as what the kernel has rounded
        let value = sample.Value is FqCodelQdisc codel ? codel with { Target = exact, Interval = exact * 2, CeThreshold = null } : sample.Value
        select value with { Link = link, Other = other, OtherOptions = value is OtherQdisc or ClsactQdisc or IngressQdisc ? [] : [.. value.OtherOptions, .. options] },
        static (value, writer) => TcSamples.Add((RtnetlinkBatch)writer, value),
        TcSamples.TryParse,
        static () => new RtnetlinkBatch());

    [Test]
    public void A_burst_never_shrinks_and_does_not_creep_when_it_is_written_again() => Property.Holds(
        from shift in Gen.Choose(20, 50) from rate in Generators.U64 from burst in Gen.Choose(1, 250_000) select (new TcRate((rate >> shift) + 1000), (ulong)burst),
        static sample =>
        {
            (TcRate rate, ulong burst) = sample;
            ulong listed = rate.BytesOf(rate.TicksOf(burst));
            Assert.That(listed, rate.BytesPerSecond <= 125_000_000 / 8 ? Is.EqualTo(burst) : Is.GreaterThanOrEqualTo(burst));
            Assert.That(rate.TicksOf(listed), Is.EqualTo(rate.TicksOf(burst)));
        });

    [Test]
    public void What_cannot_be_written_says_why_and_leaves_the_batch_as_it_was()
    {
        var batch = new RtnetlinkBatch().AddQdisc(new ClsactQdisc { Link = 1 });
        byte[] before = batch.Written.ToArray();
        var bpf = new BpfFilter { Link = 1, Parent = TcHandle.ClsactEgress };
        foreach ((TcObject value, string words) in new (TcObject, string)[]
        {
            (new TbfQdisc { Link = 1, Rate = TcRate.FromBitsPerSecond(7), BurstBytes = 1, LimitBytes = 1 }, "at least 1 byte"),
            (new TbfQdisc { Link = 1, Rate = new TcRate(1), BurstBytes = 275, LimitBytes = 1 }, "at most 274"),
            (new NetemQdisc { Link = 1, Delay = TimeSpan.FromSeconds(-1) }, "from 0"),
            (new FqCodelQdisc { Link = 1, Target = TimeSpan.FromHours(2) }, "71 minutes"),
            (new HtbClass { Link = 1, Handle = new(1, 1), Rate = new TcRate(1000), Priority = 8 }, "less than '8'"),
            (bpf, "descriptor of a program"),
            (bpf with { Program = new FileDescriptor(0, ownsHandle: false), Actions = [new VerdictAction(TcVerdict.Drop)] }, "DirectAction"),
            (new U32Filter { Link = 1, Parent = new(1), Keys = [.. new U32Key[256]] }, "255"),
            (new FwFilter { Link = 1, Parent = new(1), Actions = [.. Enumerable.Repeat(new VerdictAction(TcVerdict.Pipe), 33)] }, "32"),
            (new OtherFilter("flower") { Link = 1, Parent = new(1), Class = new(1, 1) }, "part of its options"),
        })
        {
            Assert.That(() => TcSamples.Add(batch, value), Throws.InstanceOf<ArgumentException>().With.Message.Contains(words));
        }

        Assert.That(() => batch.ReplaceFilter(bpf), Throws.ArgumentException.With.Message.Contains("give both"));
        Assert.That(() => batch.DeleteFilter(bpf), Throws.ArgumentException.With.Message.Contains("priority"));
        Assert.That(batch.Written.ToArray(), Is.EqualTo(before));
        Assert.That(batch.DeleteQdisc(1, TcHandle.Root).Count, Is.EqualTo(2));
    }

    [Test]
    public void Packets_beyond_32_bits_are_counted_and_those_of_the_hardware_are_not()
    {
        var writer = new NetlinkWriter();
        writer.Put(TcConstants.TCA_STATS_BASIC, [9, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0]);
        writer.PutFlag(6); // TCA_STATS_PAD
        writer.Put(TcConstants.TCA_STATS_PKT64, (1ul << 32) + 1);
        writer.PutSpan(7, 16); // TCA_STATS_BASIC_HW
        writer.Put(TcConstants.TCA_STATS_PKT64, 5ul);
        Assert.That(TcStatistics.Read(new NetlinkAttributeReader(writer.Written)), Is.EqualTo(new TcStatistics(9, (1ul << 32) + 1, 0, 0, 0, 0, 0)));
    }
}
