using SwarmNet.Agent.Network;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tests.Network;

public class TaskPortsTests
{
    [TestCase("CAP_SYS_TIME", "net.core.somaxconn", ExpectedResult = ReturnMemory.Sockets)]
    [TestCase("CAP_NET_ADMIN", "net.core.somaxconn", ExpectedResult = ReturnMemory.ConnectionMarks)]
    [TestCase("all", "net.core.somaxconn", ExpectedResult = ReturnMemory.ConnectionMarks)]
    [TestCase("CAP_SYS_TIME", "net.ipv4.tcp_fwmark_accept", ExpectedResult = ReturnMemory.ConnectionMarks)]
    public ReturnMemory A_task_that_may_use_marks_itself_is_tracked(string capability, string sysctl) =>
        TaskPorts.MemoryOf(new SwarmTask { Spec = new TaskSpec { Container = new ContainerSpec { CapabilityAdd = { capability }, Sysctls = { [sysctl] = "0" } } } });
}
