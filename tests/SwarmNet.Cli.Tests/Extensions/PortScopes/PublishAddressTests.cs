using Docker.DotNet.Models;
using SwarmNet.Cli.Commands;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Tests.Extensions.PortScopes;

public sealed class PublishAddressTests
{
    private const string Start = "--publish-add 127.0.0.1:8000-8002:80-82 --publish-add [::1]:8000:80 --publish-add published=53,target=53,protocol=udp,host_ip=10.1.0.0/16";

    [TestCase("--force", "8000-8002/tcp=127.0.0.1,8000/tcp=::1,53/udp=10.1.0.0/16")]
    [TestCase("--publish-add 192.0.2.1:8001:81", "8000/tcp=127.0.0.1,8002/tcp=127.0.0.1,8000/tcp=::1,53/udp=10.1.0.0/16,8001/tcp=192.0.2.1")]
    [TestCase("--publish-rm 80 --publish-rm 53/udp", "8000-8002/tcp=127.0.0.1")]
    [TestCase("--publish-rm 53/udp --publish-add 54:53/udp", "8000-8002/tcp=127.0.0.1,8000/tcp=::1,53/udp=10.1.0.0/16", Description = "for the manager to refuse, lest 54 be open")]
    [TestCase("--host-ip=", null)]
    public void The_label_follows_the_ports(string update, string? expected)
    {
        var spec = new ServiceSpec { Name = "web", TaskTemplate = new() };
        foreach (var line in new[] { Start, update })
        {
            var flags = HostCli.Root.Find("service")!.Find("update")!.DeclareFlags();
            flags.Parse(line.Split(' '), interspersed: true);
            new ServiceSpecUpdater(flags, null!, spec).Apply();
        }

        Assert.That(spec.Labels?.TryGetValue(HostIpLabel.Name, out var label) == true ? label : null, Is.EqualTo(expected));
    }
}
