using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Containers.Confinement;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Tests.Containers;

public class OciBundleTests
{
    [Test]
    public void Resources_become_those_of_the_control_group()
    {
        var resources = Bundle(isCgroup2: false).ToJson()["linux"]!["resources"]!;

        Assert.That(resources["memory"]!.ToJsonString(), Is.EqualTo("""{"limit":16777216,"swap":16781312,"reservation":8388608,"swappiness":7}"""));
        Assert.That(resources["cpu"]!.ToJsonString(), Is.EqualTo("""{"quota":150000,"period":100000}"""));
        Assert.That(resources["pids"]!.ToJsonString(), Is.EqualTo("""{"limit":50}"""));
    }

    [Test]
    public void Swappiness_is_refused_where_there_is_none() => Assert.That(
        () => Bundle(isCgroup2: true).ToJson(), Throws.TypeOf<ContainerException>().With.Message.StartsWith("memory swappiness needs version 1 control groups"));

    [Test]
    public void Without_the_memory_cgroup_a_limit_is_refused_and_a_reservation_is_left_to_the_scheduler()
    {
        var bundle = Bundle(isCgroup2: false) with { HasMemoryCgroup = false };
        Assert.That(bundle.ToJson, Throws.TypeOf<ContainerException>().With.Message.Contains("cgroup_enable=memory"));
        bundle.Config.Resources.Limits.MemoryBytes = 0;
        Assert.That(bundle.ToJson()["linux"]!["resources"]!["memory"], Is.Null);
    }

    [Test]
    public void Devices_can_be_allowed_by_their_numbers()
    {
        var bundle = Bundle(isCgroup2: false);
        bundle = bundle with { Config = bundle.Config with { Host = new HostOptions { DeviceCgroupRules = ["c 7:* rwm", "b 8:1 r"] } } };

        Assert.That(
            bundle.ToJson()["linux"]!["resources"]!["devices"]!.AsArray().TakeLast(2).Select(device => device!.ToJsonString()),
            Is.EqualTo(new[] { """{"allow":true,"access":"rwm","type":"c","major":7}""", """{"allow":true,"access":"r","type":"b","major":8,"minor":1}""" }));
    }

    [TestCase("c 7 rwm")]
    [TestCase("x 7:* rwm")]
    [TestCase("c 7:* x")]
    public void Other_rules_for_devices_are_refused(string rule) =>
        Assert.That(() => OciDevice.ParseRule(rule), Throws.TypeOf<ContainerException>().With.Message.EqualTo($"invalid device cgroup rule format: '{rule}'"));

    private static OciBundle Bundle(bool isCgroup2) => new()
    {
        Config = new ContainerConfig
        {
            Spec = new ContainerSpec { PidsLimit = 50 },
            Resources = new ResourceRequirements
            {
                Limits = new Resources { MemoryBytes = 16 << 20, NanoCpus = 1_500_000_000 },
                Reservations = new Resources { MemoryBytes = 8 << 20 },
                SwapBytes = 4096,
                MemorySwappiness = 7,
            },
        },
        RootPath = "/",
        Hostname = "h",
        CgroupPath = "/c",
        Command = ["a"],
        Environment = [],
        WorkingFolder = "/",
        User = new ContainerUser(0, 0, [], "/"),
        Mounts = [],
        HasSwapLimit = true,
        IsCgroup2 = isCgroup2,
        Confinement = new HostConfinement { HasSeccomp = false },
    };
}
