using Google.Protobuf.WellKnownTypes;
using SwarmNet.Manager.Orchestrators;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Tests.Orchestrators;

/// <summary>Docker's managers store values where SwarmNet stores nothing (moby, <c>daemon/cluster/convert/container.go</c>).</summary>
public sealed class DockerSpecTests
{
    [TestCase(0, "null", ExpectedResult = false)]
    [TestCase(0, "[]", ExpectedResult = false)]
    [TestCase(1, "null", ExpectedResult = true)]
    [TestCase(0, """[["exec"]]""", ExpectedResult = true)]
    public bool Only_values_that_mean_something_replace_a_task(int seconds, string tmpfsOptions)
    {
        var spec = Specs.Replicated("db", 1);
        spec.Task.Container.Healthcheck = new HealthConfig { Test = { "CMD", "true" } };
        spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.MountType.Tmpfs, TmpfsOptions = new() { SizeBytes = 1 << 20 } });
        var stored = spec.Task.Clone();
        var check = stored.Container.Healthcheck;
        (check.Interval, check.Timeout, check.StartPeriod, check.StartInterval) = (new(), new(), new(), new Duration { Seconds = seconds });
        stored.Container.Mounts[^1].TmpfsOptions.Options = tmpfsOptions;
        return DirtyCheck.IsDirty(new Service { Spec = spec }, new SwarmTask { Spec = stored, Status = new() }, node: null);
    }
}
