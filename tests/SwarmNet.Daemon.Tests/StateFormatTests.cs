using System.Text.Json.Nodes;

namespace SwarmNet.Daemon.Tests;

public sealed class StateFormatTests
{
    private string _folder = "";

    private string Marker => Path.Combine(_folder, "format.json");

    [SetUp]
    public void MakeFolder() => _folder = Directory.CreateTempSubdirectory("swarmnet-format-").FullName;

    [TearDown]
    public void RemoveFolder() => Directory.Delete(_folder, recursive: true);

    [TestCase(null)]
    [TestCase("""{"Format": 2, "Release": "0.1.0"}""")]
    public void A_folder_of_an_earlier_format_is_marked_with_the_current_one(string? marker)
    {
        if (marker is not null)
        {
            File.WriteAllText(Marker, marker);
        }

        StateFolder.Open(_folder).Dispose();
        Assert.That((int?)JsonNode.Parse(File.ReadAllText(Marker))!["Format"], Is.EqualTo(3));
        StateFolder.Open(_folder).Dispose();
    }

    [Test]
    public void A_daemon_waits_for_one_that_is_ending_and_refuses_one_that_stays()
    {
        var first = StateFolder.Open(_folder);
        Assert.That(() => StateFolder.Open(_folder), Throws.TypeOf<IOException>().With.Message.StartsWith("another daemon uses"));

        Exception? failure = null;
        var second = new Thread(() =>
        {
            try
            {
                StateFolder.Open(_folder).Dispose();
            }
            catch (IOException e)
            {
                failure = e;
            }
        });
        second.Start();
        SpinWait.SpinUntil(() => (second.ThreadState & (ThreadState.WaitSleepJoin | ThreadState.Stopped)) != 0);
        first.Dispose();
        second.Join();
        Assert.That(failure, Is.Null);
    }

    [TestCase("""{"Format": 4, "Release": "9.1.0", "More": []}""",
        "has format 4, and this release .* reads formats up to 3.*Install release 9.1.0")]
    [TestCase("""{"Format": 70}""", "has format 70.*Install the release that wrote it")]
    [TestCase("", "format.json is damaged.*Delete the file")]
    [TestCase("{}", "format.json is damaged.*Delete the file")]
    public void A_daemon_refuses_a_newer_or_unknown_format_and_changes_nothing(string marker, string message)
    {
        const UnixFileMode Mode = (UnixFileMode)0x1ED;
        File.WriteAllText(Marker, marker);
        File.SetUnixFileMode(_folder, Mode);
        Assert.That(
            () => TestDaemon.StartAsync(options => options with { DataRoot = _folder, ExecRoot = Path.Combine(_folder, "run") }),
            Throws.TypeOf<InvalidDataException>().With.Message.Match(message));
        Assert.That(Directory.GetFileSystemEntries(_folder), Is.EqualTo(new[] { Marker }));
        Assert.That((File.ReadAllText(Marker), File.GetUnixFileMode(_folder)), Is.EqualTo((marker, Mode)));
    }
}
