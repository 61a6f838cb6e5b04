using SwarmNet.Engine.Containers;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tests.Executor;

[Category("Kernel")]
public sealed class ExecFailureTests
{
    [Test]
    public async Task A_program_that_cannot_start_has_the_same_reason_with_a_terminal_and_without()
    {
        await using var node = await TestNode.StartAsync();
        var task = TestNode.Shell("exec sleep 99", made => made.Spec.Container.StopSignal = "SIGKILL");
        await node.AssignAsync(task);
        var id = (await node.ReachesAsync(task, TaskState.Running)).Container.ContainerId;

        foreach (var request in new ExecRequest[] { new("nope"), new("/etc"), new("true") { WorkingFolder = "/nope" } })
        {
            var plain = await FailAsync(request);
            Assert.That(plain.Text, Does.Match("^OCI runtime exec failed: ."));
            Assert.That(await FailAsync(request with { HasTerminal = true }), Is.EqualTo(plain));
        }

        async Task<(int ExitCode, string Text)> FailAsync(ExecRequest request)
        {
            await using var process = await node.Engine.StartExecAsync(id, request, CancellationToken.None);
            using var reader = new StreamReader(process.Error ?? process.Output);
            return (await process.WaitAsync(CancellationToken.None), (await reader.ReadToEndAsync()).Trim());
        }
    }
}
