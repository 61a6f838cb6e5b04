using System.Runtime.InteropServices;
using System.Text.Json;
using SwarmNet.Linux;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>Traffic control beside tc(8), and what it does to packets.</summary>
[TestFixture]
[Category("Kernel")]
public sealed class TcKernelTests : TcFixture
{
    [Test]
    public void What_we_set_is_what_the_tool_sets_and_what_we_list_can_be_set_again() => AssertLikeTheTool(TcSamples.Common);

    [Test]
    public void A_filter_sends_packets_to_its_class_which_counts_them()
    {
        var slow = new HtbClass { Link = A, Handle = new(1, 1), Rate = new TcRate(1_000_000) };
        var filter = new U32Filter { Link = A, Parent = new(1), Priority = 1, Protocol = 0x0800, Keys = [U32Key.Ipv4DestinationPort(80)], Class = slow.Handle };
        Ours.Do(batch => batch.AddQdisc(new HtbQdisc { Link = A, Handle = new(1) }).AddClass(slow).AddFilter(filter));
        TcClass before = Ours.Netlink.GetClasses(A).Single();
        Ours.Send(3, port: 80);
        Ours.Send(2, port: 81);

        TcClass after = Ours.Netlink.GetClasses(A).Single();
        Assert.That(after.Statistics, Is.EqualTo(new TcStatistics(3 * 142, 3, 0, 0, 0, 0, 0)));
        Assert.That(after, Is.EqualTo(before), "counters are not compared");
        Assert.That(Ours.Netlink.GetQdiscs(A).Single().Statistics.Packets, Is.EqualTo(5));

        Ours.Do(batch => batch.ReplaceClass(slow with { Rate = new TcRate(500) }));
        Assert.That(((HtbClass)Ours.Netlink.GetClasses(A).Single()).Rate.BytesPerSecond, Is.EqualTo(500));
        Assert.That(() => Ours.Do(batch => batch.DeleteClass(A, slow.Handle)), Throws.TypeOf<NetlinkException>().With.Property("Errno").EqualTo(Errno.EBUSY));
        Ours.Do(batch => batch.DeleteFilter(filter).DeleteFilter(filter, ignoreMissing: true).DeleteClass(A, slow.Handle).DeleteClass(A, slow.Handle, ignoreMissing: true));
        Assert.That(Ours.Netlink.GetClasses(A), Is.Empty);
        Ours.Do(batch => batch.DeleteQdisc(A, TcHandle.Root).DeleteQdisc(A, TcHandle.Root, ignoreMissing: true));
        Assert.That(Ours.Netlink.GetQdiscs(A).Select(static qdisc => qdisc.Kind), Has.None.EqualTo("htb"));
    }

    [Test]
    public void A_bucket_lets_its_burst_through_holds_its_limit_and_drops_the_rest()
    {
        Ours.Do(batch => batch.AddQdisc(new TbfQdisc { Link = A, Rate = new TcRate(100), BurstBytes = 2 * 142, LimitBytes = 3 * 142 }));
        Ours.Send(9);

        TcStatistics counted = Ours.Netlink.GetQdiscs(A).Single().Statistics;
        Assert.That(counted.Packets, Is.GreaterThanOrEqualTo(2));
        Assert.That(counted.Packets + counted.BacklogPackets + counted.Drops, Is.EqualTo(9));
        Assert.That((counted.BacklogBytes, counted.Drops > 0, counted.Overlimits > 0), Is.EqualTo((counted.BacklogPackets * 142, true, true)));
    }

    [Test]
    public void A_program_decides_about_packets_and_is_replaced_in_its_place()
    {
        var filter = new BpfFilter { Link = A, Parent = TcHandle.ClsactEgress, Priority = 1, Handle = 1, Name = "gate" };
        uint Attach(TcVerdict verdict)
        {
            using FileDescriptor program = Load(verdict);
            Ours.Do(batch => batch.ReplaceQdisc(new ClsactQdisc { Link = A }).ReplaceFilter(filter with { Program = program }));
            return ((BpfFilter)Ours.Netlink.GetFilters(A, TcHandle.ClsactEgress).Single()).ProgramId;
        }

        uint Drops() => Ours.Netlink.GetQdiscs(A).OfType<ClsactQdisc>().Single().Statistics.Drops;

        uint dropping = Attach(TcVerdict.Drop);
        Ours.Send(3);
        Assert.That(Drops(), Is.EqualTo(3));
        JsonElement shown = JsonDocument.Parse(Ours.Host.Exec("tc", "-j filter show dev a egress")).RootElement[1].GetProperty("options");
        Assert.That(
            (shown.GetProperty("bpf_name").GetString(), shown.GetProperty("direct-action").GetBoolean(), shown.GetProperty("prog").GetProperty("id").GetUInt32()),
            Is.EqualTo(("gate", true, dropping)));

        Assert.That(Attach(TcVerdict.Pass), Is.Not.EqualTo(dropping));
        Ours.Send(3);
        Assert.That(Drops(), Is.EqualTo(3));
        Assert.That(Ours.Netlink.GetFilters(A, TcHandle.ClsactIngress), Is.Empty);

        Ours.Do(batch => batch.DeleteFilter(filter).DeleteFilter(filter, ignoreMissing: true));
        Assert.That(Ours.Netlink.GetFilters(A, TcHandle.ClsactEgress), Is.Empty);
        Ours.Do(batch => batch.DeleteQdisc(A, TcHandle.Ingress).DeleteQdisc(A, TcHandle.Ingress, ignoreMissing: true));
        Assert.That(Ours.Netlink.GetQdiscs(A).OfType<ClsactQdisc>(), Is.Empty);
    }

    [Test]
    public void A_kind_that_the_kernel_lacks_is_named() => Assert.That(
        () => Ours.Do(batch => batch.AddQdisc(new OtherQdisc("nothing") { Link = A })),
        Throws.TypeOf<NetlinkException>().With.Message.Contains("add qdisc nothing").And.Message.Contains("kind is unknown"));

    /// <summary>BPF_PROG_LOAD of "r0 = verdict; exit" as BPF_PROG_TYPE_SCHED_CLS.</summary>
    private static unsafe FileDescriptor Load(TcVerdict verdict)
    {
        ulong* code = stackalloc ulong[] { 0xb7 | ((ulong)verdict << 32), 0x95 };
        byte licence = 0;
        ulong* attributes = stackalloc ulong[] { 3 | (2ul << 32), (ulong)code, (ulong)&licence };
        int bpf = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 321 : 280;
        return new FileDescriptor((int)Tmds.Linux.LibC.syscall(bpf, 5, attributes, 24)).OrThrow("load a program");
    }
}
