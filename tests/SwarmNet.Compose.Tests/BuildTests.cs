using static SwarmNet.Compose.Tests.Folder;

namespace SwarmNet.Compose.Tests;

public class BuildTests
{
    [Test]
    public void A_build_becomes_a_request_and_what_the_builder_lacks_is_reported()
    {
        var stack = Stack("""
            Web:
              platform: linux/arm64
              build: {dockerfile: docker/Web, target: prod, args: [SET, UNSET, B=1], no_cache: true, shm_size: 1k, cache_to: [x]}
            """);
        var build = stack.Builds.Single();
        Assert.That((build.Image, build.Context, build.Dockerfile), Is.EqualTo(("shop-web", "/app", "/app/docker/Web")));
        Assert.That(build.Arguments, Is.EqualTo(new[] { "B=1", "SET=value" }));
        Assert.That(
            string.Join('&', build.Parameters.Select(one => $"{one.Key}={one.Value}")),
            Is.EqualTo("t=shop-web&target=prod&platform=linux/arm64&nocache=1&shmsize=1024&labels={}&ulimits=[]"));
        Assert.That(stack.Services.Single().TaskTemplate!.ContainerSpec!.Image, Is.EqualTo("shop-web"));
        Assert.That(stack.Warnings.Single().Message, Does.StartWith("services.Web.build.cache_to is ignored: the builder has no such"));
    }

    [Test]
    public void Secrets_and_contexts_reach_the_build_and_the_swarm_stores_only_what_services_use()
    {
        var stack = Load(
            """
            services:
              base: {build: ., secrets: [shared]}
              web:
                build:
                  secrets: [shared, {source: token, target: npm}]
                  additional_contexts: [docs=../docs, base=service:base]
                  ssh: [default, key=id]
            secrets: {token: {environment: SET}, shared: {environment: SET}}
            """,
            Empty with { BuildsImages = true }).ToStack();

        var build = stack.Builds[1];
        Assert.That(build.Secrets["npm"], Is.EqualTo("value"u8.ToArray()));
        Assert.That(string.Join(' ', build.AdditionalContexts.Values), Is.EqualTo("docker-image://shop-base /docs"));
        Assert.That(string.Join(' ', build.Ssh), Is.EqualTo("default key=/app/id"));
        Assert.That(stack.Secrets.Single().Name, Is.EqualTo("shop_shared"));
        Assert.That(stack.Warnings, Is.Empty);
    }

    [Test]
    public void Services_that_share_an_image_build_it_once() =>
        Assert.That(
            Stack("a: {image: app, build: src}\nb: {image: 'app:latest', build: ./src}").Builds.Single().Context, Is.EqualTo("/app/src"));

    [TestCase("a: {image: app, build: x}\nb: {image: app, build: y}", "services.a builds app differently")]
    [TestCase("a: {build: 'https://example.test/app.git'}", "only a folder can be built")]
    [TestCase("a: {build: {platforms: [linux/amd64, linux/arm64]}}", "a build is for one platform")]
    [TestCase("a: {build: {dockerfile: a, dockerfile_inline: FROM a}}", "expected either")]
    [TestCase("a: {image: App, build: .}", "the result cannot be named")]
    public void What_cannot_be_built_is_refused(string services, string error) =>
        Assert.That(() => Stack(services), Throws.TypeOf<ComposeException>().With.Message.Contains(error));

    [Test]
    public void A_stand_in_is_neither_built_nor_probed()
    {
        var project = Load("services: {a: {build: ., deploy: {x-health-http: 80/up}}}", Empty with { BuildsImages = true });
        Assert.That(project.ToStack().Services.Single().TaskTemplate!.ContainerSpec!.Labels, Does.ContainKey("swarmnet.health-http"));
        Assert.That(project.ToStack("busybox").Services.Single().TaskTemplate!.ContainerSpec!.Labels, Has.Count.EqualTo(1));
        Assert.That(project.ToStack("busybox").Builds, Is.Empty);
    }

    [Test]
    public void Lines_of_an_env_file_end_in_any_way([Values("\n", "\r\n", "\r")] string end) => Assert.That(
        Load($"services: {{a: {{image: '${{A}}:${{B}}'}}}}\n-- .env\n# note{end}A=app{end}B=2{end}").ToStack().Services.Single()
            .TaskTemplate!.ContainerSpec!.Image,
        Is.EqualTo("app:2"));

    private static StackSpec Stack(string services) =>
        Load("services:\n  " + services.Replace("\n", "\n  ", StringComparison.Ordinal), Empty with { BuildsImages = true }).ToStack();
}
