using System.Text.Json.Nodes;
using SwarmNet.Engine.Containers;

namespace SwarmNet.Engine.Tests.Containers;

public class RuntimeFeaturesTests
{
    private const string Full = "\ncommit: 0\nspec: 1.0.0\n+SYSTEMD +SELINUX +APPARMOR +CAP +SECCOMP +EBPF +YAJL\n";

    [TestCase("crun version 0.17" + Full, "", false)]
    [TestCase("crun version 1.3" + Full, "", false)]
    [TestCase("crun version 1.4" + Full, "", true)]
    [TestCase("crun version 1.14.1" + Full, "no JSON", true)]
    [TestCase("crun version UNKNOWN" + Full, """{"mountOptions":["ro","rro"]}""", true)]
    [TestCase("runc version 1.0.3\n", "", false)]
    [TestCase("runc version 1.1.5\n", """{"mountOptions":["ro","rro"]}""", true)]
    [TestCase("other 9\n", """{"mountOptions":["ro"]}""", false)]
    [TestCase("other 9\n", """{"mountOptions":7}""", false)]
    [TestCase("other 9\n", "[]", false)]
    public void Recursive_read_only_is_known_from_the_features_or_else_the_version(string version, string features, bool expected) =>
        Assert.That(RuntimeFeatures.Parse(version, features).HasRecursiveReadOnly, Is.EqualTo(expected));

    [TestCase("crun version 1.8.1\n+CAP +YAJL\n", "", """{"seccomp":{}}""", "built without seccomp")]
    [TestCase("runc version 1.1.5\n", """{"linux":{"seccomp":{"enabled":false}}}""", """{"seccomp":{}}""", "built without seccomp")]
    [TestCase("crun version 1.8.1\n+SECCOMP +YAJL\n", "", "{}", "built without libcap")]
    [TestCase("crun version 0.17" + Full, "", """{"seccomp":{"defaultErrnoRet":38}}""", "install crun 0.19")]
    public void Confinement_that_the_runtime_would_ignore_is_refused(
        string version, string features, string linux, string expected) => Assert.That(
        () => RuntimeFeatures.Parse(version, features).Check(Bundle(linux)),
        Throws.TypeOf<ContainerException>().With.Message.Contain(expected).And.Message.Contain(version.Split('\n')[0]));

    [TestCase("crun version 1.8.1\n+CAP +YAJL\n", "{}")]
    [TestCase("crun version 0.17" + Full, """{"seccomp":{"defaultErrnoRet":1}}""")]
    [TestCase("crun version 0.19" + Full, """{"seccomp":{"defaultErrnoRet":38}}""")]
    public void What_a_container_does_not_ask_for_may_be_missing(string version, string linux) =>
        Assert.That(() => RuntimeFeatures.Parse(version, "").Check(Bundle(linux)), Throws.Nothing);

    private static JsonObject Bundle(string linux) => new() { ["linux"] = JsonNode.Parse(linux) };
}
