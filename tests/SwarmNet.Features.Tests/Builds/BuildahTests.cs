using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using SwarmNet.Engine.Images;
using SwarmNet.Features.Builds;

namespace SwarmNet.Features.Tests.Builds;

/// <summary>Builds with the machine's buildah, and with that of Debian 13, which is put first on the PATH.</summary>
[Category("Kernel")]
[Category("Slow")]
[NonParallelizable]
[TestFixture("installed")]
[TestFixture("Debian 13", Category = "Long")]
public sealed class BuildahTests(string buildah)
{
    private readonly string? _path = Environment.GetEnvironmentVariable("PATH");
    private BuildHost _host = null!;

    private static string Forms => File.ReadAllText($"{BuildHost.Repository}/tests/SwarmNet.Features.Tests/Builds/forms.Dockerfile");

    private static IEnumerable<string> Targets => Regex.Matches(Forms, "(?<=AS )form-[a-z-]+").Select(match => match.Value);

    [OneTimeSetUp]
    public async Task StartAsync()
    {
        if (buildah != "installed")
        {
            await BuildHost.RunAsync($"{BuildHost.Repository}/tests/tools/unpack-recent-buildah.sh");
            Environment.SetEnvironmentVariable("PATH", $"{BuildHost.Repository}/artifacts/unpacked/buildah/bin:{_path}");
            Assert.That((await BuildahVersion.ReadAsync(default)).ToString(2), Is.EqualTo("1.39"));
        }

        _host = await BuildHost.StartAsync();
    }

    [OneTimeTearDown]
    public async Task StopAsync()
    {
        Environment.SetEnvironmentVariable("PATH", _path);
        await _host.DisposeAsync();
    }

    [TestCaseSource(nameof(Targets))]
    [Category("Long")]
    public async Task A_form_has_the_effect_that_it_has_in_Docker(string target)
    {
        var request = new NodeBuildRequest
        {
            Target = target,
            Arguments = new Dictionary<string, string> { ["LINES"] = "private\nkey" },
            HasAttachments = true,
            Secrets = ["token"],
            Contexts = new Dictionary<string, string> { ["more"] = "/more", ["alias"] = "docker-image://box" },
        };

        var image = await _host.BuildAsync(
            Forms, request, ("a.txt", "a"), ("src/b.txt", "b"), ("src/c.md", "c"), ("src/sub/d.txt", "d"),
            ($"{ContextLayout.Attachments}/{ContextLayout.SecretEntry("token")}", "hidden"),
            ($"{ContextLayout.Attachments}/{ContextLayout.ContextEntry("more")}/e.txt", "e"));

        Assert.That(_host.Output.ToString(), Does.Match(@"STEP (\d+)/\1: RUN").And.Not.Contain("LINES=").And.Not.Contain("arning"));
        Assert.That(image.Config.Config!.Volumes, Does.ContainKey("/data"));
    }

    [TestCase("FROM box\nRUN --mount=source=in,target=/in cp /in /out")]
    [TestCase("FROM box AS one\nCOPY in /\nFROM box\nRUN --mount=from=one,target=/one cp /one/in /out")]
    [TestCase("FROM box AS one\nCOPY in /one/\nFROM box\nCOPY --from=one --exclude=x /one /\nRUN cp /in /out")]
    public async Task A_step_runs_again_only_if_the_files_that_it_reads_have_changed(string dockerfile)
    {
        var first = await _host.BuildAsync(dockerfile, null, ("in", "1"));
        var same = await _host.BuildAsync(dockerfile, null, ("in", "1"), ("other", "new"));
        var changed = await _host.BuildAsync(dockerfile, null, ("in", "2"));
        var onCachedStage = await _host.BuildAsync(dockerfile + "2", null, ("in", "2"));

        Assert.That(same.Id, Is.EqualTo(first.Id));
        Assert.That(_host.Read(first, "out") + _host.Read(changed, "out") + _host.Read(onCachedStage, "out2"), Is.EqualTo("122"));
    }

    [Test]
    public async Task A_repeated_build_shows_and_gives_what_the_cache_would()
    {
        const string Dockerfile = "FROM box AS one\nARG A\nRUN cat /proc/sys/kernel/random/uuid >/id\nFROM box\nCOPY --from=one /id /";
        var first = await _host.BuildAsync(Dockerfile);
        await _host.Builder.Upkeep;
        _host.Builder = _host.NewBuilder();
        var byBuildah = ((await _host.BuildAsync(Dockerfile)).Id, _host.Output.ToString());
        var remembered = ((await _host.BuildAsync(Dockerfile)).Id, _host.Output.ToString());
        Assert.That((remembered, byBuildah.Id), Is.EqualTo((byBuildah, first.Id)));

        var withArgument = await _host.BuildAsync(Dockerfile, new() { Arguments = new Dictionary<string, string> { ["A"] = "1" } });
        var renewed = await _host.BuildAsync(Dockerfile, new() { Flags = ["--no-cache"] });
        Assert.That(new[] { first, withArgument, renewed }.Select(image => _host.Read(image, "id")), Is.Unique);
        Assert.That((await _host.BuildAsync(Dockerfile)).Id, Is.EqualTo(renewed.Id));
    }

    [Test]
    public async Task A_download_must_have_its_checksum()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        var digest = ImageStore.Digest("right"u8.ToArray());
        var dockerfile = $"""
            FROM box
            ADD --checksum={digest} --chmod=+x http://{server.LocalEndpoint}/tool?version=1 /opt/
            RUN stat -c %a /opt/tool | cat /opt/tool - >/out
            """;

        _ = AnswerAsync("wrong");
        Assert.That(() => _host.BuildAsync(dockerfile), Throws.Exception.Message.Match($"^ADD on line 2 failed: .* and not {digest}"));

        _ = AnswerAsync("right");
        Assert.That(_host.Read(await _host.BuildAsync(dockerfile), "out"), Is.EqualTo("right711\n"));

        // As with BuildKit, a checksum saves the next download.
        server.Stop();
        Assert.That(_host.Read(await _host.BuildAsync(dockerfile), "out"), Is.EqualTo("right711\n"));

        async Task AnswerAsync(string body)
        {
            using var client = await server.AcceptTcpClientAsync();
            using var request = new StreamReader(client.GetStream());
            while (await request.ReadLineAsync() is { Length: > 0 })
            {
            }

            await client.GetStream().WriteAsync(System.Text.Encoding.ASCII.GetBytes($"HTTP/1.0 200 OK\r\n\r\n{body}"));
        }
    }

    [Test]
    public async Task A_cache_mount_keeps_its_files_for_later_builds_and_daemons()
    {
        const string Fill = "FROM box\nRUN --mount=type=cache,target=/kept echo filled >>/kept/file\n";
        await _host.BuildAsync(Fill);
        await _host.Builder.Upkeep;
        _host.Builder = _host.NewBuilder();

        var image = await _host.BuildAsync(Fill + "RUN --mount=type=cache,target=/kept cp /kept/file /out");

        Assert.That(_host.Output.ToString(), Does.Contain("Using cache"));
        Assert.That(_host.Read(image, "out"), Is.EqualTo("filled\n"));
    }

    [Test]
    public async Task A_cache_that_was_in_use_at_a_power_cut_is_dropped()
    {
        const string Write = "FROM box\nRUN echo whole >/unsynced\n";
        await _host.BuildAsync(Write);
        await _host.Builder.Upkeep;
        using var work = new Engine.Tests.TemporaryFolder();
        var cache = new BuildCache(_host.Builder.CacheFolder);
        cache.Open(work.Path);
        await File.WriteAllTextAsync(cache.Layers().Select(layer => layer.Folder + "/unsynced").Single(File.Exists), "");
        _host.Builder = _host.NewBuilder();

        Assert.That(_host.Read(await _host.BuildAsync(Write + "RUN cp /unsynced /out"), "out"), Is.EqualTo("whole\n"));
    }

    [Test]
    public async Task The_size_of_the_cache_counts_layers_and_mounts_but_no_base_image()
    {
        await _host.Builder.PruneAsync();
        await _host.BuildAsync("FROM box\nRUN --mount=type=cache,target=/c head -c 100000 /dev/zero | tee /c/file >/file");

        Assert.That(new BuildCache(_host.Builder.CacheFolder).Bytes, Is.InRange(200_000, 250_000));
    }

    [Test]
    public async Task A_form_that_may_give_another_result_is_built_after_a_warning()
    {
        await _host.BuildAsync("FROM box\nCOPY --chmod=600 Dockerfile /etc/a\nCOPY --chmod=700 Dockerfile /new/");

        Assert.That(_host.Output.ToString(), Does.Match("warning: --chmod=700 on line 3 .*\nSTEP 1/").And.Not.Contain("line 2"));
    }

    [Test]
    public void A_failure_names_the_instruction_as_it_was_written() => Assert.That(
        () => _host.BuildAsync("FROM box\n\nRUN exit 3"),
        Throws.Exception.Message.StartsWith("building at STEP \"RUN exit 3\" on line 3: ")
            .And.Message.EndsWith("The command '/bin/sh -c exit 3' returned a non-zero code: 3").And.Property("ExitCode").EqualTo(3));

    [TestCase("RUN [\"sh\", \"-c\", \"exit 1\"]", "The command 'sh -c exit 1' returned a non-zero code: 1$", 1)]
    [TestCase("RUN printf half; ulimit -t 1; while :; do :; done", "done' returned a non-zero code: 137$", 137, Category = "Long")]
    [TestCase("RUN [\"absent\"]", "line 2: the command could not be run: .*absent.* not found", null)]
    public void A_failed_command_has_the_exit_code_that_it_has_in_Docker(string step, string message, int? exitCode) => Assert.That(
        () => _host.BuildAsync($"FROM box\n{step}"), Throws.Exception.Message.Match(message).And.Property("ExitCode").EqualTo(exitCode));

    [TestCase("RUN --security=insecure true", "RUN --security=insecure on line 3 needs BuildKit: pass --builder buildx")]
    [TestCase("COPY absent /", "COPY on line 3 failed: file not found")]
    public void What_cannot_be_built_is_reported_before_any_step_runs(string step, string message)
    {
        Assert.That(() => _host.BuildAsync($"FROM box\nRUN true\n{step}"), Throws.Exception.Message.StartsWith(message));
        Assert.That(_host.Output.ToString(), Does.Not.Contain("STEP"));
    }
}
