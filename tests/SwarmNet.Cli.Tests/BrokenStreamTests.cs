using SwarmNet.Portable;

namespace SwarmNet.Cli.Tests;

/// <summary>A stream that broke is not taken for one that ended, also where the engine does not mark the end.</summary>
public sealed class BrokenStreamTests
{
    private static readonly byte[] s_frame = [1, 0, 0, 0, 0, 0, 0, 4, .. "row\n"u8];

    [TestCase("""{"Running":false,"ExitCode":0}""", 200, 0)]
    [TestCase("""{"Running":false,"ExitCode":3}""", 200, 3)]
    [TestCase("""{"Running":true,"ExitCode":null}""", 200, 125)]
    [TestCase("""{"Running":true,"ExitCode":0}""", 200, 125)]
    [TestCase("""{"Running":false,"ExitCode":null}""", 200, 125)]
    [TestCase("""{"message":"No such exec instance: 1"}""", 404, 125)]
    [TestCase("""{"message":"it broke","code":"StreamBroken"}""", 502, 125)]
    public void Exec_succeeds_only_with_the_exit_code_of_a_process_that_has_ended(string answer, int status, int exitCode)
    {
        var result = Exec(s_frame, answer, status);

        Assert.That((result.ExitCode, result.Out), Is.EqualTo((exitCode, "row\n")));
        Assert.That(result.Error, exitCode == 125 ? Does.Contain("output may be missing and input may not have arrived") : Is.Empty);
    }

    [Test]
    public void A_stream_that_stops_inside_a_frame_is_broken([Values(1, 7, 8, 11)] int bytes) =>
        Assert.That(Exec([.. s_frame, .. s_frame[..bytes]], """{"ExitCode":0}""", 200).Error,
            Does.Contain(BrokenStreamException.Text));

    [Test]
    public void An_error_frame_is_a_broken_stream() =>
        Assert.That(Exec([.. s_frame, 3, 0, 0, 0, 0, 0, 0, 1, (byte)'x'], """{"ExitCode":0}""", 200).ExitCode, Is.EqualTo(125));

    [Test]
    public void A_marked_stream_ends_only_at_its_mark()
    {
        byte[] whole = [0, 0, 0, 2, .. "ab"u8, 0, 0, 0, 1, .. "c"u8, 0, 0, 0, 0];
        static string Read(byte[] bytes) => new StreamReader(new MarkedStream(new MemoryStream(bytes))).ReadToEnd();

        Assert.That(Read(whole), Is.EqualTo("abc"));
        for (var count = 0; count < whole.Length; count++)
        {
            Assert.That(() => Read(whole[..count]), Throws.TypeOf<BrokenStreamException>(), $"{count} bytes");
        }
    }

    private static Cli.Result Exec(byte[] stream, string answer, int status)
    {
        using var engine = new CannedEngine().On("POST /containers/db/exec", """{"Id":"1"}""")
            .On("POST /exec/1/start", stream, 101).On("GET /exec/1/json", answer, status);
        return new Cli().Run(engine, "exec", "db", "dump");
    }
}
