using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Containers.Confinement;

namespace SwarmNet.Engine.Tests.Containers;

/// <summary>The codes are those of moby's <c>setExitCodeFromError</c>.</summary>
internal sealed class RuntimeFailureTests
{
    [TestCase("executable file `/missing` not found in $PATH: No such file or directory", 127)]
    [TestCase("executable file `missing` not found in $PATH: No such file or directory", 127)]
    [TestCase("mount `/etc/passwd` to `/bin`: Not a directory", 127)]
    [TestCase("open executable: Operation not permitted", 126)]
    [TestCase("exec: \"/etc\": is a directory", 126)]
    [TestCase("chdir `/data/new`: No such file or directory", 128)]
    [TestCase("mkdir `/data/part`: Read-only file system", 128)]
    public void A_failed_start_has_the_exit_code_of_Docker(string failure, int exitCode) =>
        Assert.That(RuntimeFailure.ExitCode(RuntimeFailure.Translate(failure)), Is.EqualTo(exitCode));

    [TestCase("system_u:object_r:container_engine_exec_t:s0", true, true)]
    [TestCase("system_u:object_r:container_engine_exec_t", true, true)]
    [TestCase("system_u:object_r:container_engine_exec_t:s0", false, false)]
    [TestCase("system_u:object_r:bin_t:s0", true, false)]
    [TestCase("", true, false)]
    public void SELinux_is_blamed_only_if_it_confines_the_runtime(string label, bool isEnforcing, bool isBlamed) => Assert.That(
        SelinuxObstacle.Describe("/usr/bin/crun", label + '\0', isEnforcing),
        isBlamed ? Does.EndWith("chcon -t bin_t /usr/bin/crun") : Is.Null);
}
