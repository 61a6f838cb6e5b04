using System.Globalization;
using Docker.DotNet.Models;
using SwarmNet.Cli.Commands.Projects;
using SwarmNet.Features.Projects;

namespace SwarmNet.Cli.Tests.Projects;

/// <summary>A service is written <c>NAME PORT [MODE] [PROTOCOL]</c>.</summary>
internal sealed class PortHandoverTests
{
    [TestCase("app 80", "app 0,proxy 80", "app")]
    [TestCase("app 80", "app 0,vpn 80 host", "app")]
    [TestCase("a 80,b 81", "a 81,b 80", "a b")]
    [TestCase("app 80", "app 81", "")]
    [TestCase("app 80", "app 80,proxy 80", "")]
    [TestCase("app 80", "proxy 80", "app")]
    [TestCase("app 80", "app 0,proxy 80 ingress udp", "")]
    [TestCase("app 80 host", "app 0,proxy 80 host", "")]
    public void Only_a_service_whose_port_another_needs_is_a_donor(string before, string after, string donors) => Assert.That(
        string.Join(' ', PortHandover.Of(Parse(after), Parse(before)).Select(handover => handover.Donor)), Is.EqualTo(donors));

    private static List<Protocol.ServiceSpec> Parse(string text) => [.. text.Split(',').Select(one => one.Split(' '))
        .Select(words => StoredSpecs.Of(new ServiceSpec { Name = words[0], EndpointSpec = new() { Ports = [PortOf(words)] } }))];

    private static PortConfig PortOf(string[] words) => new()
    {
        PublishedPort = uint.Parse(words[1], CultureInfo.InvariantCulture),
        PublishMode = words.ElementAtOrDefault(2),
        Protocol = words.ElementAtOrDefault(3),
    };
}
