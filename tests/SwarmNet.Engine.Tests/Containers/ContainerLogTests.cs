using System.Text;
using SwarmNet.Engine.Containers;

namespace SwarmNet.Engine.Tests.Containers;

public class ContainerLogTests
{
    private static readonly ContainerLogLimits Limits = new(true, 4096, 3);

    private static Container Make(TemporaryFolder folder) => Container.Create(
        folder["c"], new ContainerFile { Id = "id", Config = new ContainerConfig(), ImageId = "i", Created = DateTimeOffset.UnixEpoch, Cgroup = "" });

    private static async Task<string> ReadAsync(ContainerLog log, ContainerLogQuery? query = null)
    {
        var text = "";
        await foreach (var entry in log.ReadAsync(query ?? new ContainerLogQuery(), CancellationToken.None))
        {
            text += Encoding.UTF8.GetString(entry.Line.Span);
        }

        return text;
    }

    [Test]
    public async Task The_last_lines_of_a_long_log_are_found_however_far_back_they_begin([Values(0, 1, 1000, 9000)] int tail)
    {
        using var folder = new TemporaryFolder();
        var container = Make(folder);
        using var log = new ContainerLog(container, new ContainerLogLimits(true, 10 << 20, 1), TimeProvider.System);
        File.AppendAllText(Path.Combine(container.IoFolder, "stderr"), "early\n");
        log.Drain(isLast: false);
        var lines = Enumerable.Range(0, 8000).Select(i => $"{i}\n").ToList();
        File.AppendAllText(Path.Combine(container.IoFolder, "stdout"), string.Concat(lines));

        Assert.That(await ReadAsync(log, new ContainerLogQuery { Tail = tail }), Is.EqualTo(string.Concat(lines.Prepend("early\n").TakeLast(tail))));
        Assert.That(await ReadAsync(log, new ContainerLogQuery { Tail = 1, Output = false }), Is.EqualTo("early\n"));
    }

    [TestCase("", true, "")]
    [TestCase("gap", true, "no room")]
    [TestCase("rotation", true, "outgrown")]
    [TestCase("gap", false, "")]
    [TestCase("rotation", false, "")]
    public async Task The_log_of_a_one_off_command_is_whole_or_fails(string loss, bool isOneOff, string error)
    {
        using var folder = new TemporaryFolder();
        var config = new ContainerConfig { Owner = "task", Spec = new() { Labels = { [isOneOff ? Protocol.OneOffLog.Label : "a"] = "" } } };
        var container = Container.Create(
            folder["c"], new ContainerFile { Id = "id", Config = config, ImageId = "i", Created = DateTimeOffset.UnixEpoch, Cgroup = "" });
        using var log = new ContainerLog(container, Limits, TimeProvider.System);
        var output = Path.Combine(container.IoFolder, "stdout");
        File.WriteAllLines(output, Enumerable.Repeat("line", loss == "rotation" ? 1000 : 1));
        File.SetUnixFileMode(output, File.GetUnixFileMode(output) | (loss == "gap" ? Engine.Containers.Shim.ShimPump.GapMark : 0));
        log.Drain(isLast: true);

        await Assert.ThatAsync(
            () => ReadAsync(log), error.Length == 0 ? Throws.Nothing : Throws.TypeOf<IOException>().With.Message.Contains(error));
        Assert.That(await ReadAsync(log, new ContainerLogQuery { Tail = 1 }), Is.EqualTo("line\n"));
    }

    [Test]
    public async Task A_long_line_is_split_between_characters([Values("é", "€", "😀")] string character, [Range(0, 3)] int offset)
    {
        using var folder = new TemporaryFolder();
        var container = Make(folder);
        using var log = new ContainerLog(container, new ContainerLogLimits(true, 10 << 20, 1), TimeProvider.System);
        var line = $"{new string('x', offset)}{string.Concat(Enumerable.Repeat(character, 40_000))}\n";
        File.AppendAllText(Path.Combine(container.IoFolder, "stdout"), line);
        Assert.That(await ReadAsync(log), Is.EqualTo(line));
    }

    [Test]
    public async Task Lines_come_whole_in_order_and_by_stream()
    {
        using var folder = new TemporaryFolder();
        var container = Make(folder);
        using var log = new ContainerLog(container, Limits, TimeProvider.System);
        File.AppendAllText(Path.Combine(container.IoFolder, "stdout"), "one\ntwo\nhal");
        File.AppendAllText(Path.Combine(container.IoFolder, "stderr"), "err\n");

        Assert.That(await ReadAsync(log), Is.EqualTo("one\ntwo\nerr\n"));
        File.AppendAllText(Path.Combine(container.IoFolder, "stdout"), "f\nend");
        log.Drain(isLast: true);

        Assert.That(await ReadAsync(log, new ContainerLogQuery { Error = false }), Is.EqualTo("one\ntwo\nhalf\nend"));
        Assert.That(await ReadAsync(log, new ContainerLogQuery { Tail = 2 }), Is.EqualTo("half\nend"));
        Assert.That(await ReadAsync(log, new ContainerLogQuery { Tail = 0 }), Is.Empty);
        Assert.That(await ReadAsync(log, new ContainerLogQuery { Since = DateTimeOffset.MaxValue }), Is.Empty);
        Assert.That(File.ReadAllLines(folder["c/log/00000001.json"])[0], Does.Match("""^\{"log":"one\\n","stream":"stdout","time":"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{9}Z"\}$"""));
    }

    [Test]
    public void Dockers_name_is_there_from_the_start_and_follows_each_rotation()
    {
        using var folder = new TemporaryFolder();
        var container = Make(folder);
        var path = Path.Combine(container.Folder, "id-json.log");
        using var log = new ContainerLog(container, Limits with { HasDockerName = true }, TimeProvider.System);
        Assert.That(File.ReadAllText(path), Is.Empty);

        for (var i = 0; i < 200; i++)
        {
            File.AppendAllText(Path.Combine(container.IoFolder, "stdout"), $"line {i}\n");
            log.Drain(isLast: false);
            Assert.That(File.ReadLines(path).Last(), Does.StartWith($"{{\"log\":\"line {i}\\n\""));
        }

        Assert.That(File.ReadAllText(path), Does.Not.Contain("line 0"));
    }

    [Test]
    public async Task Old_files_go_and_the_newest_lines_stay()
    {
        using var folder = new TemporaryFolder();
        var container = Make(folder);
        using var log = new ContainerLog(container, Limits, TimeProvider.System);
        for (var i = 0; i < 500; i++)
        {
            File.AppendAllText(Path.Combine(container.IoFolder, "stdout"), $"line {i}\n");
            log.Drain(isLast: false);
        }

        Assert.That(Directory.GetFiles(container.LogFolder, "*.json"), Has.Length.EqualTo(3));
        Assert.That(Directory.GetFiles(container.LogFolder, "*.json").Max(f => new FileInfo(f).Length), Is.LessThan(4096 + 100));
        Assert.That(await ReadAsync(log), Does.EndWith("line 498\nline 499\n").And.Not.Contain("line 10\n"));
    }

    [Test]
    public async Task Full_files_are_compressed_and_read_as_before_also_from_where_a_delivery_stood()
    {
        using var folder = new TemporaryFolder();
        var container = Make(folder);
        (int Number, long Offset) stood;
        using (var before = new ContainerLog(container, Limits, TimeProvider.System))
        {
            // As a daemon leaves it that died while it compressed.
            Write(before, 0, 80);
            File.WriteAllText(folder["c/log/compressing"], "half");
            using var reader = new ContainerLogReader(before);
            reader.TryRead(out _);
            stood = reader.Position;
        }

        var options = new Protocol.Driver { Options = { ["compress"] = "true", ["max-size"] = "4k" } };
        using var log = new ContainerLog(container, ContainerLogLimits.Of(ContainerLogLimits.Read(options)), TimeProvider.System);
        Assert.That(await FilesAsync(), Is.EqualTo("1.json.gz 2.json position"));
        Assert.That(new FileInfo(folder["c/log/00000001.json.gz"]).Length, Is.LessThan(2048));
        Write(log, 80, 60);
        Assert.That(await ReadAsync(log), Is.EqualTo(string.Concat(Enumerable.Range(0, 140).Select(i => $"line {i}\n"))));
        using var resumed = new ContainerLogReader(log, stood.Number, stood.Offset);
        Assert.That(resumed.TryRead(out var entry) ? Encoding.UTF8.GetString(entry.Line.Span) : null, Is.EqualTo("line 1\n"));
        Assert.That(resumed.Position, Is.EqualTo((1, 2 * stood.Offset)));

        Write(log, 140, 100);
        Assert.That(await FilesAsync(), Is.EqualTo("3.json.gz 4.json.gz 5.json position"));
        File.WriteAllText(folder["c/log/00000003.json.gz"], "damaged");
        Assert.That(await ReadAsync(log), Does.Contain("line 180\n").And.EndWith("line 239\n"));

        void Write(ContainerLog to, int first, int count)
        {
            foreach (var i in Enumerable.Range(first, count))
            {
                File.AppendAllText(Path.Combine(container.IoFolder, "stdout"), $"line {i}\n");
                to.Drain(isLast: false);
            }
        }

        async Task<string> FilesAsync()
        {
            await log.Numbered.Compressing;
            return string.Join(' ', Directory.GetFiles(container.LogFolder).Select(file => Path.GetFileName(file).TrimStart('0')).Order(StringComparer.Ordinal));
        }
    }

    /// <summary>A daemon that dies between writing lines and noting how far it came writes them again, once.</summary>
    [Test]
    public async Task A_crash_at_any_point_neither_loses_nor_repeats_a_line()
    {
        using var folder = new TemporaryFolder();
        var container = Make(folder);
        var raw = Path.Combine(container.IoFolder, "stdout");
        var positions = new List<byte[]>();
        using (var log = new ContainerLog(container, Limits with { FileBytes = 1 << 20 }, TimeProvider.System))
        {
            for (var i = 0; i < 5; i++)
            {
                File.AppendAllText(raw, $"line {i}\n");
                log.Drain(isLast: false);
                positions.Add(File.ReadAllBytes(Path.Combine(container.LogFolder, "position")));
            }
        }

        foreach (var position in positions)
        {
            File.WriteAllBytes(Path.Combine(container.LogFolder, "position"), position);
            using var log = new ContainerLog(container, Limits with { FileBytes = 1 << 20 }, TimeProvider.System);
            Assert.That(await ReadAsync(log), Is.EqualTo("line 0\nline 1\nline 2\nline 3\nline 4\n"));
        }
    }

    [Test]
    public async Task Following_ends_with_the_container()
    {
        using var folder = new TemporaryFolder();
        var container = Make(folder);
        using var log = new ContainerLog(container, Limits, TimeProvider.System);
        File.AppendAllText(Path.Combine(container.IoFolder, "stdout"), "before\n");
        var reading = ReadAsync(log, new ContainerLogQuery { Follow = true });
        for (var i = 0; i < 300; i++)
        {
            File.AppendAllText(Path.Combine(container.IoFolder, "stdout"), $"after {i}\n");
            log.Notify();
        }

        File.AppendAllText(Path.Combine(container.IoFolder, "stdout"), "last");
        log.Drain(isLast: true);

        Assert.That(await reading.WaitAsync(TimeSpan.FromSeconds(20)), Does.EndWith("after 299\nlast"));
    }

    [Test]
    public async Task An_attached_client_gets_the_output_of_a_run_whose_files_are_gone([Values] bool isRestarted)
    {
        using var folder = new TemporaryFolder();
        var container = Make(folder);
        using var log = new ContainerLog(container, Limits, TimeProvider.System);
        using var client = new StreamReader(log.Follow(isError: false, runsOnce: false));
        log.BeginRun();
        File.WriteAllText(folder["c/io/stdout"], "first run\n");
        log.Drain(isLast: true);

        container.EmptyIo();
        if (isRestarted)
        {
            File.WriteAllText(folder["c/io/stdout"], "second run\n");
            log.BeginRun();
        }

        Assert.That(await client.ReadToEndAsync(), Is.EqualTo("first run\n"));
    }

    [Test]
    public async Task A_slow_follower_gets_the_last_lines_of_a_removed_container()
    {
        using var folder = new TemporaryFolder();
        var container = Make(folder);
        using var log = new ContainerLog(container, Limits, TimeProvider.System);
        File.WriteAllLines(folder["c/io/stdout"], Enumerable.Range(0, 120).Select(number => $"{number}"));
        await using var lines = log.ReadAsync(new() { Follow = true }, CancellationToken.None).GetAsyncEnumerator();
        Assert.That((await lines.MoveNextAsync(), log.End().Number), Is.EqualTo((true, 3)));

        log.Dispose();
        Directory.Delete(folder["c"], recursive: true);
        var count = 1;
        while (await lines.MoveNextAsync())
        {
            count++;
        }

        Assert.That(count, Is.EqualTo(120));
    }

    [Test]
    public void A_log_without_line_feeds_is_cut_at_16_KiB()
    {
        using var folder = new TemporaryFolder();
        var container = Make(folder);
        using var log = new ContainerLog(container, Limits with { FileBytes = 1 << 20 }, TimeProvider.System);
        File.WriteAllText(Path.Combine(container.IoFolder, "stdout"), new string('x', 40_000));
        log.Drain(isLast: true);

        Assert.That(File.ReadAllLines(folder["c/log/00000001.json"]), Has.Length.EqualTo(3));
    }

    [Test]
    public void Output_continues_at_the_start_of_a_truncated_file([Values] bool isRestarted)
    {
        using var folder = new TemporaryFolder();
        var container = Make(folder);
        using var first = new ContainerLog(container, Limits, TimeProvider.System);
        File.AppendAllText(folder["c/io/stdout"], "old\n");
        first.Drain(isLast: false);
        using var follower = new ContainerLogReader(first);
        Assert.That(follower.TryRead(out _));

        File.WriteAllText(folder["c/log/00000001.json"], "");
        using var second = isRestarted ? new ContainerLog(container, Limits, TimeProvider.System) : null;
        File.AppendAllText(folder["c/io/stdout"], "new\nnewer\n");
        (second ?? first).Drain(isLast: false);
        Assert.That(File.ReadAllText(folder["c/log/00000001.json"]), Does.StartWith("{\"log\":\"new\\n"));
        if (!isRestarted)
        {
            Assert.That(follower.TryRead(out var entry) ? Encoding.UTF8.GetString(entry.Line.Span) : null, Is.EqualTo("new\n"));
        }
    }

    [Test]
    public async Task A_damaged_position_costs_no_line()
    {
        using var folder = new TemporaryFolder();
        var container = Make(folder);
        using (var before = new ContainerLog(container, Limits, TimeProvider.System))
        {
            File.WriteAllText(folder["c/io/stdout"], "first run\n");
            before.Drain(isLast: true);
        }

        File.WriteAllText(folder["c/log/position"], "");
        File.WriteAllText(folder["c/io/stdout"], "second run\n");
        using var log = new ContainerLog(container, Limits, TimeProvider.System);
        Assert.That(await ReadAsync(log), Is.EqualTo("first run\nsecond run\n"));
    }
}
