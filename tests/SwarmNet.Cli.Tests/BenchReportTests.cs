using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Bench;
using SwarmNet.Features.Bench;
using SwarmNet.Features.Bench.Load;
using SwarmNet.Features.Bench.Reports;

namespace SwarmNet.Cli.Tests;

public sealed class BenchReportTests
{
    [Test]
    public void The_table_has_ratios_ranges_and_what_was_not_measured() => Assert.That(
        ReportText.Of(Report("node1", 700, 800, 900)),
        Does.Match(@"task +800 +700-900 +0\.80x \(0\.70-0\.90\) +1,250 \(1\.25x\)")
            .And.Contain("encrypted: not measured: no ESP on node1")
            .And.Contain("Both hosts share one machine")
            .And.Contain("node1: SwarmNet 1.0, Linux 6.1, 2 CPUs, fast path on (eth0)"));

    [Test]
    public void The_page_has_charts_loads_nothing_and_keeps_names_as_text() => Assert.That(
        ReportHtml.Of(Report("<script>\"&", 700, 800, 900)),
        Does.Contain("<h2>&lt;script&gt;&quot;&amp; to node2</h2>").And.Contain("<rect width=\"80.0%\"")
            .And.Not.Contain("<script").And.Not.Match("src=|href=|url\\("));

    [Test]
    public void Both_forms_have_a_summary_and_the_cells_of_the_page_name_their_columns()
    {
        const string Summary = "task, compared with host: 0.80x requests";
        var report = Report("node1", 700, 800, 900);
        Assert.That(ReportText.Of(report), Does.Contain($"Summary (more is better)\n{Summary}\n"));
        Assert.That(ReportHtml.Of(report), Does.Contain($"<p>{Summary}</p>\n<section>").And.Contain("<td data-label=\"requests/s\">800 "));
    }

    [TestCase(1000, 1100, 1200, @"\+38% +0\.80x to 1\.10x +better", "better")]
    [TestCase(300, 400, 500, @"-50% +0\.80x to 0\.40x +worse", "worse")]
    [TestCase(850, 1100, 1200, @"\+38% +0\.80x to 1\.10x +within noise", "within noise")]
    public void A_change_counts_only_beyond_the_ranges(long first, long second, long third, string rate, string cpu) => Assert.That(
        ReportComparison.Of(Report("a", 700, 800, 900), Report("b", first, second, third)),
        Does.Match($"task +rr +requests/s +800 .* {rate}").And.Match($"task +rr +client CPU .* {cpu}"));

    [Test]
    public void One_round_gives_no_verdict() => Assert.That(
        ReportComparison.Of(Report("a", 700), Report("a", 70)), Does.Match("task +rr +requests/s .* too few rounds"));

    [Test]
    public void A_file_is_read_as_it_was_written_and_any_other_is_refused()
    {
        var (file, report) = (Path.GetTempFileName(), Report("node1", 700, 800, 900));
        try
        {
            ReportFile.Write(file, report);
            Assert.That(ReportHtml.Of(ReportFile.Read(file)), Is.EqualTo(ReportHtml.Of(report)));
            File.WriteAllText(file, "{}");
            Assert.That(() => ReportFile.Read(file), Throws.TypeOf<CliException>().With.Message.Contains("is not a report"));
        }
        finally
        {
            File.Delete(file);
        }
    }

    private static BenchReport Report(string client, params long[] requests)
    {
        var results = new PairResults([BenchPath.Host, BenchPath.Overlay, BenchPath.Encrypted]);
        results.Fail(BenchPath.Encrypted, null, $"no ESP on {client}");
        foreach (var (round, count) in requests.Index())
        {
            var sample = new LoadSample(LoadTest.RequestResponse, 1, 1000) { Round = round, ClientCpuSeconds = 1, SharesMachine = true };
            results.Add(BenchPath.Host, sample);
            results.Add(BenchPath.Overlay, sample with { Units = count });
        }

        var pair = results.Report(new BenchHost(client, "1.0", "6.1", 2, "on (eth0)"), new BenchHost("node2"), "");
        return new BenchReport(BenchReport.CurrentFormat, DateTimeOffset.UnixEpoch, new(["rr"], 1, requests.Length, 4), [pair]);
    }
}
