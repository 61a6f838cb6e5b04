using System.Diagnostics;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Containers.Confinement;
using SwarmNet.Protocol;
using AppArmorMode = SwarmNet.Protocol.Privileges.Types.AppArmorOpts.Types.AppArmorMode;
using SeccompMode = SwarmNet.Protocol.Privileges.Types.SeccompOpts.Types.SeccompMode;

namespace SwarmNet.Agent.Tests.Executor;

/// <summary>Containers that try what the default AppArmor profile refuses, on a kernel that has AppArmor.</summary>
[GuestFixture]
[Category("Long")]
public sealed class AppArmorTests
{
    private const int EACCES = 13;

    [Test]
    public async Task Root_with_every_capability_is_held_by_the_profile_and_free_without_it()
    {
        using (var mount = Process.Start("mount", ["-t", "securityfs", "securityfs", "/sys/kernel/security"]))
        {
            await mount.WaitForExitAsync();
        }

        // In memory: overlayfs cannot write to the guest's root.
        Environment.SetEnvironmentVariable("TMPDIR", "/run");
        Assert.That(HostConfinement.Current.SecurityOptions, Does.Contain("name=apparmor"));
        await using var node = await TestNode.StartAsync();
        Assert.That(await AttackAsync(node, AppArmorMode.Default), Is.EqualTo(("swarmnet-default (enforce)\n", $"swarmnet-default (enforce)\nalg={EACCES}\n")));
        var (first, further) = await AttackAsync(node, AppArmorMode.Disabled);
        Assert.That(first, Is.EqualTo("unconfined\n"));
        Assert.That(further, Does.StartWith("unconfined\nmounted\nalg=").And.Not.EndsWith($"={EACCES}\n"));
    }

    [Test]
    public async Task Stacked_on_the_profile_of_crun_it_allows_signals_within_the_container_and_none_to_the_runtime()
    {
        await ShellAsync("""
            mountpoint -q /sys/kernel/security || mount -t securityfs securityfs /sys/kernel/security
            echo 'profile crun flags=(attach_disconnected) { capability, file, signal, ptrace, unix, }' | apparmor_parser -rK
            """);
        AppArmorProfile.Load("apparmor_parser");
        var said = await ShellAsync($$"""
            aa-exec -p crun sleep 60 & runtime=$!
            until grep -q crun /proc/$runtime/attr/current; do sleep 0.1; done
            aa-exec -p 'crun//&{{AppArmorProfile.Name}}' -- sh -c 'sleep 9 & kill $! && echo own; kill $0 || echo refused' $runtime
            kill $runtime
            """);
        Assert.That(said, Is.EqualTo("own\nrefused\n"));
    }

    private static async Task<string> ShellAsync(string script)
    {
        using var shell = Process.Start(new ProcessStartInfo("sh", ["-ec", script]) { RedirectStandardOutput = true })!;
        var output = await shell.StandardOutput.ReadToEndAsync();
        await shell.WaitForExitAsync();
        Assert.That(shell.ExitCode, Is.Zero, script);
        return output;
    }

    /// <summary>The profile of a container's first process, and what a further one says of its own and of its attempts.</summary>
    private static async Task<(string First, string Further)> AttackAsync(TestNode node, AppArmorMode mode)
    {
        var task = TestNode.Shell("sleep 1000", task =>
        {
            // Nothing but AppArmor is in the way.
            task.Spec.Container.CapabilityAdd.Add("ALL");
            task.Spec.Container.Privileges = new Privileges { Apparmor = new() { Mode = mode }, Seccomp = new() { Mode = SeccompMode.Unconfined } };
        });
        await node.AssignAsync(task);
        var container = (await node.ReachesAsync(task, TaskState.Running)).Container;
        var program = $"/proc/{container.Pid}/root/tmp/alg";
        await File.WriteAllBytesAsync(program, SystemCallProgram.Make(41, 38, 5, 0)); // socket(AF_ALG, SOCK_SEQPACKET)
        File.SetUnixFileMode(program, (UnixFileMode)0x1ED);
        const string Attempts = "cat /proc/self/attr/current; mount -t tmpfs x /data && echo mounted; /tmp/alg; echo alg=$?";
        await using var exec = await node.Engine.StartExecAsync(container.ContainerId, new ExecRequest("sh", "-c", Attempts), CancellationToken.None);
        return (await File.ReadAllTextAsync($"/proc/{container.Pid}/attr/current"), await new StreamReader(exec.Output).ReadToEndAsync());
    }
}
