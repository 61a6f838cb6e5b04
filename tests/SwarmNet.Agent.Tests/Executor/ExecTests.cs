using SwarmNet.Engine.Containers;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tests.Executor;

[Category("Kernel")]
public sealed class ExecTests
{
    [Test]
    public async Task A_program_that_cannot_start_has_the_same_reason_however_it_is_run()
    {
        await using var node = await TestNode.StartAsync();
        var id = await StartContainerAsync(node);

        foreach (var request in new ExecRequest[] { new("nope"), new("/etc"), new("true") { WorkingFolder = "/nope" } })
        {
            var plain = await FailAsync(request);
            Assert.That(plain.Text, Does.Match("^OCI runtime exec failed: ."));
            Assert.That(await FailAsync(request with { HasTerminal = true }), Is.EqualTo(plain));
            Assert.That(await FailAsync(request with { DiscardsOutput = true }), Is.EqualTo(plain));
        }

        async Task<(int ExitCode, string Text)> FailAsync(ExecRequest request)
        {
            await using var process = await node.Engine.StartExecAsync(id, request, CancellationToken.None);
            using var reader = new StreamReader(process.Error ?? process.Output);
            return (await process.WaitAsync(CancellationToken.None), (await reader.ReadToEndAsync()).Trim());
        }
    }

    [Test]
    public async Task The_output_ends_although_a_child_goes_on_writing_and_a_slow_reader_gets_all_of_it()
    {
        await using var node = await TestNode.StartAsync();
        var id = await StartContainerAsync(node);
        var request = new ExecRequest("sh", "-c", "seq 20000; while echo late >&2; do touch /alive; sleep 0.02; done &");
        await using var process = await node.Engine.StartExecAsync(id, request, CancellationToken.None);

        using StreamReader output = new(process.Output), error = new(process.Error!);
        Assert.That(await error.ReadToEndAsync().WaitAsync(TimeSpan.FromMinutes(1)), Does.StartWith("late\n"));
        Assert.That((await output.ReadToEndAsync()).Split('\n'), Has.Length.EqualTo(20001));
        Assert.That(await process.WaitAsync(CancellationToken.None), Is.Zero);

        var check = new ExecRequest("sh", "-c", "for n in 1 2; do busybox rm /alive; until test -e /alive; do sleep 0.02; done; done");
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        Assert.That((await node.Engine.RunAsync(id, check, timeout.Token)).ExitCode, Is.Zero, "the child lives");
    }

    [Test]
    public async Task A_detached_process_writes_to_the_null_device_of_its_container()
    {
        await using var node = await TestNode.StartAsync();
        var request = new ExecRequest("sleep", "99") { DiscardsOutput = true };
        await using var process = await node.Engine.StartExecAsync(await StartContainerAsync(node), request, CancellationToken.None);

        var own = DeviceOf($"/proc/{process.Pid}/root/dev/null");
        Assert.That((DeviceOf($"/proc/{process.Pid}/fd/1"), DeviceOf($"/proc/{process.Pid}/fd/2")), Is.EqualTo((own, own)));
        Assert.That(own, Is.Not.EqualTo(DeviceOf("/dev/null")), "the runtime may change the owner of these streams");

        static unsafe (ulong FileSystem, ulong Inode) DeviceOf(string path)
        {
            Tmds.Linux.stat status;
            fixed (byte* name = System.Text.Encoding.UTF8.GetBytes(path + '\0'))
            {
                Assert.That(Tmds.Linux.LibC.stat(name, &status), Is.Zero, path);
            }

            return (status.st_dev, status.st_ino);
        }
    }

    private static async Task<string> StartContainerAsync(TestNode node)
    {
        var task = TestNode.Shell("exec sleep 999", made => made.Spec.Container.StopSignal = "SIGKILL");
        await node.AssignAsync(task);
        return (await node.ReachesAsync(task, TaskState.Running)).Container.ContainerId;
    }
}
