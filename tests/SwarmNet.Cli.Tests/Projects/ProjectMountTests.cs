using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Projects;
using SwarmNet.Cli.Commands.Projects.Verbs;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Objects;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Tests.Projects;

/// <summary>The steps of a plan that concern borrowed volumes, volumes for folders, and external networks.</summary>
public sealed class ProjectMountTests
{
    [Test]
    public void A_borrower_gets_the_anonymous_volumes_where_it_has_no_mount()
    {
        var project = Load("volumes_from: ['db:ro'], volumes: ['/srv:/b']", "  db: {image: a, volumes: [/a, /b]}");
        var stack = project.ToStack();
        foreach (var mount in SpecParts.MountsOf(stack.Services[0]))
        {
            mount.Source = $"shop_.db-{mount.Target![1..]}.1";
        }

        new VolumeLenders(stack, ProjectModel.Of(project), new Dictionary<string, ServiceSpec>()).LendTo(stack.Services[1]);
        Assert.That(
            SpecParts.MountsOf(stack.Services[1]).Select(mount => $"{mount.Source} {mount.ReadOnly}"),
            Is.EqualTo(["/srv ", "shop_.db-a.1 True"]));
    }

    [TestCase("data:/d", false, true)]
    [TestCase("data:/d", true, false)]
    [TestCase("data:/d:nocopy", false, false)]
    [TestCase("./data:/d", false, false)]
    public void The_image_fills_a_new_volume_for_a_folder(string written, bool isDeployed, bool fills)
    {
        var project = Load($"volumes: ['{written}']", "volumes: {data: {driver_opts: {o: bind, device: ./data}}}");
        var stack = project.ToStack();
        var mount = ProjectDraft.VolumeMount(stack, "shop_.-data", "/d", isReadOnly: null, new() { NoCopy = true });
        SpecParts.ContainerOf(stack.Services[0]).Mounts = [mount];
        FolderVolumes.AllowFilling(
            stack, ProjectModel.Of(project), stack.Services.Where(_ => isDeployed).ToDictionary(service => service.Name!));
        Assert.That(mount.VolumeOptions!.NoCopy is null, Is.EqualTo(fills));
    }

    [TestCase("/srv/new", false)]
    [TestCase("/srv/old", true)]
    public void A_volume_with_another_device_is_found(string device, bool expected)
    {
        var stack = Load("volumes: ['data:/d']", "volumes: {data: {driver_opts: {o: bind, device: /srv/new}}}").ToStack();
        var copy = Json.Parse($$"""{"Name": "shop_data", "Options": {"device": "{{device}}"} }""").Read<VolumeResponse>();
        Assert.That(FolderVolumes.HasOtherDevice(copy, SpecParts.MountsOf(stack.Services[0])[0]), Is.EqualTo(expected));
    }

    [Test]
    public void Run_names_the_copy_for_each_writable_path() => Assert.That(
        ProjectRun.HintAtCopy(Load("volumes: ['./out:/out', './in:/in:ro', '/srv:/srv']").ToStack(), "web"),
        Does.EndWith(":\n  swarm project cp web:/out DESTINATION"));

    [Test]
    public void A_hosts_own_network_gets_the_commands_that_replace_it()
    {
        var stack = Load("networks: [edge]", "networks: {edge: {external: true}}").ToStack();
        Assert.That(() => Check("local"), Throws.TypeOf<CliException>().With.Message.EndsWith("overlay --attachable edge"));
        Assert.That(() => Check("swarm"), Throws.Nothing);

        void Check(string scope) => ExternalNetworks.Check(stack, () => [new() { Name = "edge", Scope = scope }]);
    }

    private static ComposeProject Load(string web, string more = "") =>
        ComposeProject.Parse($"services:\n  web: {{image: a, {web}}}\n{more}", new() { Name = "shop", HasComposeMeaning = true });
}
