namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>The kinds of traffic control that many hosts' kernels lack.</summary>
[GuestFixture]
public sealed class TcGuestTests : TcFixture
{
    [Test]
    public void What_we_set_is_what_the_tool_sets_and_what_we_list_can_be_set_again() => AssertLikeTheTool(TcSamples.Modules);

    [Test]
    public void What_a_link_receives_is_policed_and_then_shaped_by_way_of_an_ifb()
    {
        const int Ifb = 20;
        var lossy = new NetemQdisc { Link = Ifb, Handle = new(1), Loss = NetemChance.Percent(100) };
        Ours.Do(batch => batch
            .AddLink(new IfbSpec { Name = "shaper", Index = Ifb, Up = true })
            .AddQdisc(lossy)
            .AddQdisc(new ClsactQdisc { Link = B })
            .AddFilter(new MatchAllFilter
            {
                Link = B,
                Parent = TcHandle.ClsactIngress,
                Actions = [new PoliceAction(new TcRate(2), 3 * 142) { Conform = TcVerdict.Pipe }, new MirredAction(Ifb)],
            }));
        Ours.Send(5);

        // A busy kernel receives later than it sends.
        (ulong, uint, ulong) Counted()
        {
            var filter = (MatchAllFilter)Ours.Netlink.GetFilters(B, TcHandle.ClsactIngress).Single();
            return (filter.Hits, filter.Actions[0].Statistics.Drops, filter.Actions[1].Statistics.Packets);
        }

        Assert.That(() => Counted(), Is.EqualTo((5ul, 2u, 3ul)).After(60_000, 20));
        Assert.That(Ours.Netlink.GetQdiscs(Ifb).Single().Statistics.Drops, Is.EqualTo(3));

        Ours.Do(batch => batch.ReplaceQdisc(lossy with { Corrupt = NetemChance.Percent(1), BytesPerSecond = 5 }).ReplaceQdisc(lossy with { Loss = default, Seed = 7 }));
        var listed = (NetemQdisc)Ours.Netlink.GetQdiscs(Ifb).Single();
        Assert.That(listed.Seed, Is.EqualTo(Environment.OSVersion.Version < new Version(6, 6) ? null : (ulong?)7));
        Assert.That(listed, Is.EqualTo(lossy with { Loss = default }), "nothing stays of the settings before");
    }
}
