using Docker.DotNet.Models;

namespace SwarmNet.Compose.Tests;

public sealed class JoinedNetworkTests
{
    [TestCase("service:my.vpn", "shop_my-vpn")]
    [TestCase("container:tunnel", "shop_my-vpn")]
    [TestCase("service:middle", "shop_middle")]
    public void A_service_joins_the_end_of_its_chain_and_has_no_egress_of_its_own(string mode, string dependency)
    {
        var stack = Up($"network_mode: '{mode}'", selected: "app");

        var app = stack.Services[^1];
        Assert.That(LabelsOf(app)["swarmnet.network-of"], Is.EqualTo("shop_my-vpn"));
        Assert.That(app.Labels![StackLabels.DependsOn], Is.EqualTo($"{dependency}:started"));
        Assert.That(stack.Networks.Single(network => network.Name == app.TaskTemplate!.Networks!.Single().Target).Internal, Is.True);
        Assert.That(LabelsOf(stack.Services[0])["swarmnet.shares-network"], Is.EqualTo("true"));
        Assert.That(stack.Warnings, Is.Empty);
    }

    [TestCase("", "ingress")]
    [TestCase("cap_add: [cap_net_admin]", "host")]
    [TestCase("privileged: true", "host")]
    [TestCase("privileged: true, profiles: [later]", "ingress")]
    public void Ports_leave_the_mesh_if_any_member_can_make_a_tunnel(string options, string mode) => Assert.That(
        Up($"network_mode: 'service:my.vpn', {options}").Services[0].EndpointSpec!.Ports!.Single().PublishMode, Is.EqualTo(mode));

    [TestCase("'service:app'", "in a circle")]
    [TestCase("'service:midle'", "middle")]
    [TestCase("'service:off'", "activate its profile")]
    [TestCase("'service:middle', ports: ['81:81']", "move this option to my.vpn")]
    [TestCase("'service:middle', networks: [default]", "networks")]
    [TestCase("'service:middle', dns: 192.0.2.1", "move this option to my.vpn")]
    [TestCase("'service:middle', hostname: app", "move this option to my.vpn")]
    public void What_Docker_would_refuse_is_refused(string mode, string message) =>
        Assert.That(() => Up($"network_mode: {mode}"), Throws.TypeOf<ComposeException>().With.Message.Contains(message));

    private static IDictionary<string, string> LabelsOf(ServiceSpec service) => service.TaskTemplate!.ContainerSpec!.Labels!;

    private static StackSpec Up(string app, params string[] selected) => Folder.Load(
        $$"""
        services:
          my.vpn: {image: a, container_name: tunnel, ports: ["80:80"]}
          middle: {image: a, network_mode: "service:my.vpn"}
          off: {image: a, profiles: [later]}
          app: {image: a, {{app}} }
        """,
        Folder.Empty with { HasComposeMeaning = true, Services = selected }).ToStack();
}
