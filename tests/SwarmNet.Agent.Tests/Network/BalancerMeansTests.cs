using SwarmNet.Agent.Network;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tests.Network;

public sealed class BalancerMeansTests
{
    [Test]
    public void A_task_that_may_route_or_translate_is_not_balanced_at_its_sockets()
    {
        ContainerSpec[] plain = [new(), new() { CapabilityAdd = { "CAP_NET_RAW" }, Sysctls = { ["net.core.somaxconn"] = "9" }, Labels = { [HostAccess.PrivilegedLabel] = "false" } }];
        ContainerSpec[] routers =
        [
            new() { CapabilityAdd = { "net_admin" } }, new() { CapabilityAdd = { "CAP_SYS_ADMIN" } }, new() { CapabilityAdd = { "ALL" } }, new() { Labels = { [HostAccess.PrivilegedLabel] = "true" } },
            new() { Sysctls = { ["net.ipv4.ip_forward"] = "1" } }, new() { Sysctls = { ["net.ipv6.conf.all.forwarding"] = "1" } },
        ];
        Assert.That(plain, Has.All.Matches<ContainerSpec>(TaskBalancers.HasOnlySockets));
        Assert.That(routers, Has.None.Matches<ContainerSpec>(TaskBalancers.HasOnlySockets));
    }
}
