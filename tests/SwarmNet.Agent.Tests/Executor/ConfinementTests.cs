using Google.Protobuf;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Tests.Images;
using SwarmNet.Protocol;
using SeccompMode = SwarmNet.Protocol.Privileges.Types.SeccompOpts.Types.SeccompMode;

namespace SwarmNet.Agent.Tests.Executor;

/// <summary>Containers that try system calls which the default profile refuses, on this machine's kernel.</summary>
[Category("Kernel")]
public class ConfinementTests
{
    private const int EPERM = 1;
    private const int ENOSYS = 38;
    private const long NewUser = 0x10000000;
    private const long SIGCHLD = 17;

    // Calls that need no capability, so that nothing but the profile can refuse them so.
    private static readonly (string Name, int Error, byte[] Program)[] Attacks =
    [
        ("alg", EPERM, SystemCallProgram.Make(41, 38, 5, 0)), // socket(AF_ALG, SOCK_SEQPACKET)
        ("clone", EPERM, SystemCallProgram.Make(56, NewUser | SIGCHLD, 0, 0, 0, 0)),
        ("clone3", ENOSYS, SystemCallProgram.Make(435, 0, 0)),
        ("keyctl", EPERM, SystemCallProgram.Make(250, 0, -3, 0)), // the session's keyring
        ("personality", EPERM, SystemCallProgram.Make(135, 0x40000)), // ADDR_NO_RANDOMIZE
        ("unshare", EPERM, SystemCallProgram.Make(272, NewUser)),
        ("uring", EPERM, SystemCallProgram.Make(425, 1, 0)),
        ("vsock", EPERM, SystemCallProgram.Make(41, 40, 1, 0)),
    ];

    private static readonly string Refused = string.Concat(Attacks.Select(attack => $"{attack.Name}={attack.Error}\n"));

    [TestCase("crun")]
    [TestCase("runc")]
    public async Task The_default_profile_refuses_what_an_unconfined_container_may(string runtime)
    {
        await using var node = await StartAsync(runtime);
        var confined = Attacker();
        var unconfined = Attacker(SeccompMode.Unconfined);
        await node.AssignAsync(confined, unconfined);
        await node.ReachesAsync(confined, TaskState.Complete);
        await node.ReachesAsync(unconfined, TaskState.Complete);

        Assert.That(await node.LogAsync(confined), Is.EqualTo(Refused));
        var free = (await node.LogAsync(unconfined)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.That(free, Has.Length.EqualTo(Attacks.Length));
        Assert.That(free.Intersect(Refused.Split('\n')), Is.Empty);
    }

    [TestCase("crun")]
    [TestCase("runc")]
    public async Task Further_processes_of_a_container_are_confined_as_the_first_one_is(string runtime)
    {
        await using var node = await StartAsync(runtime);
        var task = Attacker();
        task.Spec.Container.Args[2] = "sleep 60";
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Running);
        await using var exec = await node.Engine.StartExecAsync(node.Engine.List().Single().Id, new ExecRequest([.. Attacker().Spec.Container.Args]), CancellationToken.None);
        Assert.That(await new StreamReader(exec.Output).ReadToEndAsync(), Is.EqualTo(Refused));
    }

    [Test]
    public async Task A_compiled_filter_is_used_again_only_for_the_same_rules()
    {
        await using var node = await StartAsync();
        var (first, second, admin) = (Attacker(), Attacker(), Attacker());
        first.Spec.Container.Args[2] = second.Spec.Container.Args[2] = "sleep 60";
        admin.Spec.Container.CapabilityAdd.Add("CAP_SYS_ADMIN");
        await node.AssignAsync(first);
        await node.ReachesAsync(first, TaskState.Running);
        await node.AssignAsync(second, admin);
        await node.ReachesAsync(second, TaskState.Running);
        await node.ReachesAsync(admin, TaskState.Complete);

        var attack = new ExecRequest([.. Attacker().Spec.Container.Args]);
        await using var exec = await node.Engine.StartExecAsync(node.Engine.OwnedBy(second.Id)!.Id, attack, CancellationToken.None);
        Assert.That(await new StreamReader(exec.Output).ReadToEndAsync(), Is.EqualTo(Refused));
        Assert.That(await node.LogAsync(admin), Does.Contain("unshare=0\n").And.Contain("keyctl=1\n"));
        Assert.That(new[] { first, second, admin }.Select(IsPrecompiled), Is.EqualTo([false, true, false]));

        bool IsPrecompiled(SwarmTask task) => File.ReadAllText($"{node.State}/containers/{node.Engine.OwnedBy(task.Id)!.Id}/config.json")
            .Contains("seccomp_bpf_data", StringComparison.Ordinal);
    }

    [Test]
    public async Task A_services_own_profile_is_applied()
    {
        await using var node = await StartAsync();
        var task = Attacker(SeccompMode.Custom, """
            {"defaultAction":"SCMP_ACT_ALLOW","syscalls":[
                {"names":["keyctl"],"action":"SCMP_ACT_ERRNO","errnoRet":42},
                {"name":"unshare","action":"SCMP_ACT_ERRNO","errnoRet":43,"args":[{"index":0,"value":268435456,"op":"SCMP_CMP_EQ"}],"excludes":{"caps":["CAP_SYS_ADMIN"]}},
                {"name":"socket","action":"SCMP_ACT_ERRNO","errnoRet":44,"includes":{"caps":["CAP_SYS_ADMIN"]}}]}
            """);
        await node.AssignAsync(task);
        await node.ReachesAsync(task, TaskState.Complete);
        Assert.That(await node.LogAsync(task), Does.Contain("keyctl=42\n").And.Contains("unshare=43\n").And.Not.Contains("=44\n").And.Not.Contains("=1\n"));
    }

    [Test]
    public async Task What_cannot_be_applied_is_refused()
    {
        await using var node = await StartAsync();
        var profile = Attacker(SeccompMode.Custom, "{}");
        var label = TestNode.Shell("true", t => t.Spec.Container.Privileges = new Privileges { SelinuxContext = new() { Type = "spc_t" } });
        var noLabel = TestNode.Shell("true", t => t.Spec.Container.Privileges = new Privileges { SelinuxContext = new() { Disable = true } });
        var credentials = TestNode.Shell("true", t => t.Spec.Container.Privileges = new Privileges { CredentialSpec = new() { File = "f" } });
        await node.AssignAsync(profile, label, noLabel, credentials);
        await node.ReachesAsync(noLabel, TaskState.Complete);
        Assert.That((await node.ReachesAsync(profile, TaskState.Rejected)).Err, Is.EqualTo("the seccomp profile has no \"defaultAction\""));
        Assert.That((await node.ReachesAsync(label, TaskState.Rejected)).Err, Does.StartWith("SELinux labels are not supported"));
        Assert.That((await node.ReachesAsync(credentials, TaskState.Rejected)).Err, Does.StartWith("credential specs are for Windows containers"));
    }

    private static async Task<TestNode> StartAsync(string runtime = "crun")
    {
        var node = await TestNode.StartAsync(options => options with { RuntimePath = Linux.Programs.Find(runtime) });
        var tar = new TarBuilder().Folder("bin/").File("bin/busybox", await File.ReadAllBytesAsync("/bin/busybox"), 0x1ED).HardLink("bin/sh", "bin/busybox").Folder("call/");
        foreach (var (name, _, program) in Attacks)
        {
            tar.File("call/" + name, program, 0x1ED);
        }

        await node.Images.ImportAsync(new MemoryStream(tar.ToArray()), "attacker", null, [], null, CancellationToken.None);
        return node;
    }

    private static SwarmTask Attacker(SeccompMode mode = SeccompMode.Default, string profile = "") =>
        TestNode.Shell("for c in /call/*; do $c; echo ${c#/call/}=$?; done", task =>
        {
            task.Spec.Container.Image = "attacker";
            task.Spec.Container.Privileges = new Privileges { Seccomp = new() { Mode = mode, Profile = ByteString.CopyFromUtf8(profile) } };
        });
}
