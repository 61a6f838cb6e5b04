using System.Text.RegularExpressions;
using SwarmNet.Cluster.Tests.Differential;
using SwarmNet.Linux;
using SwarmNet.Manager.Peers;

namespace SwarmNet.Cluster.Tests.Projects.Probe;

/// <summary>Compares what a program sees under Docker Compose and under <c>swarm up</c>.</summary>
[Category("Kernel")]
[Category("Peers")]
[Category("Slow")]
[Category("Long")]
public sealed class ComposeProbeTests
{
    private static readonly string s_folder = Path.Combine(LabHarness.Repository, "tests/SwarmNet.Cluster.Tests/Projects/Probe");

    private static readonly Regex[] s_known =
    [
        .. File.ReadLines($"{s_folder}/differences.txt").Where(line => line.StartsWith(' ')).Select(line => new Regex($"^({line.Trim()})$")),
    ];

    private StockEngine _docker = null!;
    private LabHarness _lab = null!;
    private LabProject _project = null!;
    private string _compose = "";
    private string _name = "";
    private int _files;
    private Dictionary<string, string> _underCompose = [];

    private string DockerSocket => $"{_docker.Folder}/run/docker.sock";

    /// <summary><c>SWARMNET_PROBE_FILES</c> names a file with the paths of other Compose files, one on each line.</summary>
    public static IEnumerable<string> Files() => Environment.GetEnvironmentVariable("SWARMNET_PROBE_FILES") is { Length: > 0 } list
        ? File.ReadLines(list)
        : [Path.Combine(LabHarness.Repository, "packaging/sample/blog/compose.yaml")];

    [OneTimeSetUp]
    public async Task StartAsync()
    {
        Assume.That(StockEngine.Obstacle, Is.Null);
        _compose = await ComposeProgram.PathAsync();
        _docker = await StockEngine.StartOtherAsync(await RecentDocker.CommandAsync(), CancellationToken.None);
        _lab = await LabHarness.SwarmAsync(1, "probe", engine: "own");
        _project = new LabProject(_lab, "/var/tmp");
        (await _project.SwarmAsync("update", "--allow-privileged")).Ok();
        (await CommandResult.RunAsync($"{LabHarness.Repository}/scripts/unpack-packages.sh", ["dnsmasq", "dnsmasq-base"], 300)).Ok();
        var dnsmasq = $"{LabHarness.Repository}/artifacts/unpacked/dnsmasq";
        await _project.ShellAsync($"""
            mkdir -p ../root/.probe/cgi-bin && cd ../root && cp {s_folder}/probe.sh .probe/probe
            printf '#!/bin/sh\necho\necho "$REMOTE_ADDR" | tr -d "[]" | sed s/::ffff://\n' >.probe/cgi-bin/source
            cp {dnsmasq}/usr/sbin/dnsmasq $({dnsmasq}/run ldd {dnsmasq}/usr/sbin/dnsmasq | grep -o '/[^ ]*') .probe
            chmod -R a+rx .probe && cp {await LabHarness.ImageAsync()} ../probe.tar && tar -rf ../probe.tar .probe
            docker -H unix://{DockerSocket} import ../probe.tar {ProbedProject.Image}
            docker -H unix://{_lab.Socket("node1")} import ../probe.tar {ProbedProject.Image}
            """);
    }

    [OneTimeTearDown]
    public async Task StopAsync()
    {
        await (_lab?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_docker?.DisposeAsync() ?? ValueTask.CompletedTask);
        _project?.Dispose();
    }

    [Test]
    public async Task Each_key_differs_only_as_listed()
    {
        _name = "shop";
        var differences = await CompareAsync(
            $"cp {s_folder}/keys.yaml compose.yaml; echo FROM_FILE=yes >variables.env; mkdir -m 750 folder written; chown 1000 written",
            _ => ["plain", "published", "two-networks", "closed", "six", "second", "owner", "joined", "given", "short", "other",
                "short.example.test", "mail.example.test", "shop-plain-1", "plain.shop_default"]);

        Assert.That(_underCompose, Does.ContainKey("asking outside").WithValue("192.0.2.7"));
        Assert.That(Unknown(differences), Is.Empty);
        Assert.That(s_known.Where(known => !differences.Exists(known.IsMatch)), Is.Empty, "listed, but no longer seen");
    }

    [TestCaseSource(nameof(Files))]
    public async Task A_file_differs_only_as_listed(string file)
    {
        // The swarm remembers the paths of a project after down.
        _name = $"shop{++_files}";
        var copy = $"cp -RT '{Path.GetDirectoryName(file)}' . && {{ test -e .env || echo DOMAIN=blog.example.test >.env; }}";
        Assert.That(Unknown(await CompareAsync(copy, project => project.Names)), Is.Empty);
    }

    private static string Unknown(List<string> differences) =>
        string.Join('\n', differences.Where(line => !Array.Exists(s_known, known => known.IsMatch(line))));

    private async Task<List<string>> CompareAsync(string writeFiles, Func<ProbedProject, string[]> names)
    {
        await WriteAsync(writeFiles);
        var config = await ComposeAsync("config", "--no-consistency", "--format", "json");
        Assume.That(config.ExitCode, Is.Zero, $"Compose does not read it: {config.Error}");
        var project = new ProbedProject(config.Output, _project.Folder, $"{_project.Top}/host");

        var theirs = _underCompose = await RunAsync(ComposeAsync, ["up", "-d"], DockerSocket);
        await WriteAsync(writeFiles);
        var ours = await RunAsync(SwarmAsync, ["up", "--wait", "--existing-data=empty", "--old-data=leave"], _lab.Socket("node1"));
        return
        [
            .. from key in theirs.Keys.Union(ours.Keys).Order(StringComparer.Ordinal)
               where theirs.GetValueOrDefault(key) != ours.GetValueOrDefault(key)
               select $"{key}: {theirs.GetValueOrDefault(key, "none")} => {ours.GetValueOrDefault(key, "none")}",
        ];

        async Task<Dictionary<string, string>> RunAsync(Func<string[], Task<CommandResult>> run, string[] up, string socket)
        {
            Array.ForEach(Directory.GetFiles(_project.Folder, "*compose*.y*ml"), File.Delete);
            _project.Write("compose.yaml", project.ToString());
            try
            {
                var started = await run(up);
                Assume.That(started.ExitCode == 0 || socket != DockerSocket, $"Compose does not run it: {started.Error}");
                started.Ok();
                return await new ProbeFacts(socket).ReadAsync(project, names(project));
            }
            finally
            {
                await run(["down", "--volumes"]);
            }
        }
    }

    /// <summary>Each run starts without the folders that the one before has created.</summary>
    private Task WriteAsync(string script)
    {
        FileTree.Remove($"{_project.Top}/host");
        FileTree.Remove(_project.Folder);
        Directory.CreateDirectory(_project.Folder);
        return _project.ShellAsync(script);
    }

    private Task<CommandResult> ComposeAsync(params string[] arguments) =>
        _project.OnDockerAsync(["env", $"DOCKER_HOST=unix://{DockerSocket}", _compose, "-p", _name, .. arguments]);

    private Task<CommandResult> SwarmAsync(string[] arguments) => _project.SwarmAsync(["project", "-p", _name, .. arguments]);
}
