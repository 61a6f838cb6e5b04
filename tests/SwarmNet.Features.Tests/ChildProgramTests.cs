namespace SwarmNet.Features;

[CancelAfter(60_000)]
public sealed class ChildProgramTests
{
    [Test]
    public async Task Of_a_flood_of_errors_the_beginning_and_the_last_line_are_kept(CancellationToken cancellationToken)
    {
        var (code, errors) = await ChildProgram.RunAsync(
            new("sh", ["-c", "exec >&2; seq 100000; echo; exit 3"]), reason => new IOException(reason), cancellationToken);
        Assert.That((code, errors.LastLine), Is.EqualTo((3, "100000")));
        Assert.That(errors.Beginning, Does.StartWith("1\n2\n").And.Length.EqualTo(500));
    }

    [Test]
    public void A_missing_program_is_named() => Assert.That(
        () => ChildProgram.Start(new("/nonexistent/tool"), reason => new IOException(reason)),
        Throws.TypeOf<IOException>().With.Message.EqualTo("/nonexistent/tool cannot be started: No such file or directory"));

    [Test]
    public async Task Stopping_kills_the_children_too(CancellationToken cancellationToken)
    {
        await using var program = ChildProgram.Start(
            new("sh", ["-c", "sleep 300 & echo; wait"]) { RedirectStandardOutput = true }, reason => new IOException(reason));
        await program.Output.ReadLineAsync(cancellationToken);
        await program.StopAsync();

        // A surviving child would hold standard error open.
        Assert.That((await program.EndAsync(cancellationToken)).Code, Is.EqualTo(137));
    }
}
