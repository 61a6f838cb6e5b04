using Docker.DotNet.Models;
using SwarmNet.Cli.Commands.Projects;

namespace SwarmNet.Cli.Tests.Projects;

[TestFixture]
internal sealed class TraefikPortTests
{
    [TestCase("http.routers.a.rule", "http.services.my-web-shop")]
    [TestCase("tcp.routers.a.rule http.services.b.loadbalancer.server.port", "tcp.services.my-web-shop")]
    [TestCase("http.routers.a.rule http.services.b.loadbalancer.sticky", "http.services.b")]
    [TestCase("http.routers.a.rule http.services.b.loadBalancer.server.Port", null)]
    [TestCase("http.services.b.loadbalancer.server.url", null)]
    [TestCase("http.routers.a.rule enable", null)]
    [TestCase("frontend.rule", null)]
    public void A_port_is_added_only_where_Traefik_would_look_for_one(string labels, string? expected)
    {
        var container = new ContainerSpec { Labels = labels.Split(' ').ToDictionary(label => $"traefik.{label}", _ => "false") };
        var service = new ServiceSpec { Labels = new Dictionary<string, string>(), TaskTemplate = new() { ContainerSpec = container } };
        Assert.That(
            TraefikPorts.Missing(service, "my.web_shop").SingleOrDefault(),
            Is.EqualTo(expected is null ? null : $"traefik.{expected}.loadbalancer.server.port"));
    }
}
