using System.Diagnostics.CodeAnalysis;

namespace SwarmNet.Cluster.Tests.Remedies;

/// <summary>Breaks things, and runs the printed remedy. The product must notice, blame nothing else, and work again afterwards.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
[Category("Long")]
internal sealed class RemedyTests
{
    [SuppressMessage("Structure", "NUnit1032", Justification = "The rows share it, and the first that needs it starts it.")]
    private Scene? _shared;

    private static IEnumerable<TestCaseData> Cases => HostRows.All.Concat(ServiceRows.All).Concat(NodeRows.All)
        .Select(row => new TestCaseData(row).SetName(row.Name).SetDescription(row.Report));

    [OneTimeTearDown]
    public async Task EndAsync()
    {
        await (_shared?.DisposeAsync() ?? default);
        _shared = null;
    }

    [TestCaseSource(nameof(Cases))]
    public async Task Play(Row row)
    {
        await using var own = row.Lab is { } hosts ? await Scene.UpAsync(hosts, "remedy") : null;
        var scene = own ?? (_shared ??= await Scene.UpAsync(new Hosts(2) { Spare = 1 }, "remedies"));
        try
        {
            await scene.RunAsync(row.Break);
            var said = row.Says is null ? null : await DiagnoseAsync(scene, row);
            var commands = row.Runs.Select(kind => StepOf(row, kind, said!));
            await scene.RunAsync([.. row.ByHand, .. commands, .. row.Works.Select(step => "until " + step)]);
            if (said is null)
            {
                await scene.AllIsWellAsync();
            }
            else if (row is { Restore.Length: > 0, Runs.Length: > 0 })
            {
                // A failure stays on the page as a note.
                await LabHarness.UntilAsync(
                    async () => (await FindAsync(scene, row))?.IsNote != said.IsNote, "the remedy has ended the finding", everyMs: 500);
            }

            await scene.RunAsync(row.Restore);
            await scene.AllIsWellAsync();
        }
        catch
        {
            // The next row must not inherit this fault.
            await scene.Lab.ReportAsync();
            await EndAsync();
            throw;
        }
    }

    private static async Task<Said?> FindAsync(Scene scene, Row row) =>
        (await scene.AskAsync(row.Ask)).Find(said => said.Text.Contains(row.Says!, StringComparison.Ordinal));

    private static string? CommandOf(string kind, Said said) =>
        said.Remedies.Find(one => one.Command.StartsWith(kind.Split(": ")[1], StringComparison.Ordinal)).Command;

    private static string StepOf(Row row, string kind, Said said)
    {
        var command = CommandOf(kind, said)!;
        return $"{row.On}$ {row.Fill.Aggregate(command, (text, one) => text.Replace(one.Word, one.Value, StringComparison.Ordinal))}";
    }

    private static async Task<Said> DiagnoseAsync(Scene scene, Row row)
    {
        Said? said = null;
        await LabHarness.UntilAsync(
            async () =>
            {
                await scene.RunAsync(row.IsRepeated ? row.Break : []);

                // A node reports a full disk before it knows what fills it.
                return (said = await FindAsync(scene, row)) is not null && row.Runs.All(kind => CommandOf(kind, said) is not null);
            },
            $"{row.Ask} says \"{row.Says}\", with the commands [{string.Join(", ", row.Runs)}]",
            everyMs: 500,
            state: async () => string.Join('\n', await scene.AskAsync(row.Ask)));
        await TestContext.Out.WriteLineAsync($"{said}");
        string[] truths = [row.Says!, .. row.Also];
        var others = (await scene.TroublesAsync()).Where(other => !truths.Any(text => other.Text.Contains(text, StringComparison.Ordinal)));
        Assert.That(others, Is.Empty, "findings that blame something else");

        var remedies = said!.Remedies;
        Assert.That(
            remedies.Select(remedy => said.Advice.IndexOf(remedy.Command, StringComparison.Ordinal)), Is.Ordered.And.All.Not.Negative,
            "the advice has the least destructive command first");
        if (remedies.Find(remedy => remedy.Loses.Length > 0) is ({ } lossy, var loss))
        {
            Assert.That((await scene.Lab.SwarmAsync("node1", row.Ask.Split(' '))).Text, Does.Contain($"`{lossy}` loses {loss}"));
        }

        return said;
    }
}
