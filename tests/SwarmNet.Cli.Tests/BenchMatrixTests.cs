using SwarmNet.Cli.Commands.Bench;
using SwarmNet.Features.Bench;
using SwarmNet.Features.Bench.Load;
using SwarmNet.Features.Bench.Reports;

namespace SwarmNet.Cli.Tests;

/// <summary>Reports of five hosts, whose directions carry about 4 Gbit/s.</summary>
public sealed class BenchMatrixTests
{
    [Test]
    public void The_summary_names_the_one_slow_direction() => Assert.That(
        Text(Report(rounds: 10, share: 0.5)),
        Does.Match(@"FROM \\ TO +n1 +n2 +n3 +n4 +n5\n").And.Match(@"\nn2 +4\.00 +- +4\.00 +2\.00 ! +4\.00\n")
            .And.Match(@"\nn4 +4\.00 +4\.00 ")
            .And.EndWith("Summary of all directions\nn2 to n4 is an outlier: 0.50x the throughput of the other directions on the path host "
                + "(2.00 against 4.00 Gbit/s), with 2.00 % retransmitted.\n")
            .And.Not.Contain("RANGE"));

    [Test]
    public void A_small_difference_is_no_outlier() =>
        Assert.That(Text(Report(rounds: 10, share: 0.8)), Does.EndWith("directions\nNo direction is clearly slower than the others.\n"));

    [Test]
    public void With_few_rounds_an_outlier_is_only_suspected() => Assert.That(
        Text(Report(rounds: 3, share: 0.5)), Does.Contain("n2 to n4 may be an outlier").And.Contain("too few rounds to be sure"));

    [Test]
    public void A_direction_without_a_figure_is_named_with_its_reason() => Assert.That(
        Text(Report(rounds: 10, share: 0)), Does.Contain("n2 to n4 failed").And.Contain("host: not measured: no answer (n2 to n4)"));

    [Test]
    public void A_busy_host_is_named_once() =>
        Assert.That(Text(Report(rounds: 10, share: 1)).Split('\n'), Has.One.StartWith("n5 was busy").And.None.StartWith("n1 was busy"));

    [Test]
    public void The_page_has_a_heat_map_and_keeps_names_as_text() => Assert.That(
        ReportHtml.Of(Report(rounds: 10, share: 0.5, prefix: "<i>")),
        Does.Contain("<td class=\"outlier\" style=\"background: rgb(230 60 30 / 0.50)\">2.00 !</td>")
            .And.Contain("<details><summary>&lt;i&gt;2 to &lt;i&gt;4</summary>").And.Not.Contain("<i>"));

    [Test]
    public void Pairs_that_were_named_keep_their_tables() =>
        Assert.That(ReportText.Of(Report(rounds: 10, share: 0.5)), Does.Contain("RANGE").And.Contain("n2 to n4 is an outlier"));

    private static string Text(BenchReport report) => ReportText.Of(report, prefersMatrices: true);

    private static BenchReport Report(int rounds, double share, string prefix = "n")
    {
        var hosts = Enumerable.Range(1, 5).ToList();
        var pairs = hosts.SelectMany(client => hosts.Where(server => server != client).Select(server => Pair(client, server)));
        return new BenchReport(BenchReport.CurrentFormat, DateTimeOffset.UnixEpoch, new(["stream"], 1, rounds, 4), [.. pairs]);

        PairReport Pair(int client, int server)
        {
            var results = new PairResults([BenchPath.Host]);
            var (rate, retransmissions) = (client, server) == (2, 4) ? (share, 2) : (1, 0);
            results.AddOtherLoad((client == 5 ? 0.5 : 0.01, server == 5 ? 0.6 : 0.01));
            for (var round = 0; round < rounds && rate > 0; round++)
            {
                var bytes = (long)(rate * 500e6 * (1 + ((round - ((rounds - 1) / 2.0)) / 100)));
                var tcp = new TcpCounters(100, retransmissions, 1500);
                results.Add(BenchPath.Host, new LoadSample(LoadTest.Stream, 1, bytes) { Round = round, Tcp = tcp });
            }

            if (rate == 0)
            {
                results.Fail(BenchPath.Host, null, "no answer");
            }

            return results.Report(new BenchHost(prefix + client), new BenchHost(prefix + server), "");
        }
    }
}
