using System.Text;
using System.Text.Json;

namespace SwarmNet.Compose.Tests;

/// <summary>A part of a project, and the options that say where its files are.</summary>
public sealed class SelectionTests
{
    private const string Shop = """
        services:
          db: {image: db, volumes: ["./rows:/rows"]}
          migrate: {image: app, depends_on: [db]}
          web:
            image: app
            links: ["db:sql"]
            depends_on: {migrate: {condition: service_completed_successfully, restart: true}}
          dump: {image: db, profiles: [tools], depends_on: [db], volumes: ["dumps:/dumps"]}
          broken: {image: db, profiles: [tools], env_file: missing, secrets: [key], volumes_from: [db], cpuset: "1"}
        volumes: {dumps: }
        secrets: {key: {file: missing}}
        """;

    [TestCase("db", false, "db")]
    [TestCase("web", false, "db migrate web")]
    [TestCase("web", true, "web")]
    [TestCase("dump", false, "db dump")]
    public void A_service_brings_what_it_needs_and_nothing_of_the_others_matters(string name, bool isAlone, string expected)
    {
        var stack = Load(new() { Services = [name], SkipDependencies = isAlone }, ("compose.yaml", Shop)).ToStack();
        Assert.That(stack.Services.Select(service => service.Name![4..]), Is.EqualTo(expected.Split(' ')));
        Assert.That(stack.Warnings, Is.Empty);
        Assert.That(stack.UnselectedPaths.GetValueOrDefault("/app/rows"), Is.EqualTo(isAlone));
    }

    [Test]
    public void A_service_has_the_same_specification_in_every_selection([Values("db", "migrate", "web")] string name)
    {
        var whole = Load(new(), ("compose.yaml", Shop)).ToStack().Services.Single(service => service.Name == $"app_{name}");
        var alone = Load(new() { Services = [name], SkipDependencies = true }, ("compose.yaml", Shop)).ToStack().Services.Single();
        Assert.That(JsonSerializer.Serialize(alone), Is.EqualTo(JsonSerializer.Serialize(whole)));
    }

    [Test]
    public void A_base_image_is_built_with_the_service_that_needs_it()
    {
        const string Text = "services: {base: {build: base}, other: {build: .}, web: {build: {additional_contexts: {b: 'service:base'}}}}";
        var builds = Load(new() { Services = ["web"], BuildsImages = true }, ("compose.yaml", Text)).ToBuilds().Builds;
        Assert.That(builds.Select(build => build.Image), Is.EquivalentTo(["app-web", "app-base"]));
    }

    [Test]
    public void The_files_of_COMPOSE_ENV_FILES_replace_the_developers_own()
    {
        var project = Load(
            new() { Environment = name => name == "COMPOSE_ENV_FILES" ? "a,b" : null },
            ("compose.yaml", "services: {web: {image: '$A$B${C:-}'}}"), (".env", "C=own"), ("a", "A=a\nB=a"), ("b", "B=b"));
        Assert.That(project.ToJson()["services"]!["web"]!["image"]!.ToString(), Is.EqualTo("ab"));
    }

    [Test]
    public void The_project_directory_has_the_name_the_variables_and_the_paths()
    {
        var stack = Load(
            new() { ProjectDirectory = "ops/" }, ("ops/compose.yaml", "services: {web: {image: a, volumes: ['./$D:/d']}}"), ("ops/.env", "D=d"))
            .ToStack();
        Assert.That((stack.Name, stack.Services[0].TaskTemplate!.ContainerSpec!.Mounts![0].Source), Is.EqualTo(("ops", "/app/ops/d")));
    }

    [Test]
    public void An_included_service_is_overridden_and_neither_comments_nor_quotes_get_a_warning()
    {
        var stack = Load(
            new(), ("compose.yaml", "include: [db/db.yaml]\nservices: {db: {environment: {B: own}, ports: !reset []}}"),
            ("db/db.yaml", "services: {db: {image: db, env_file: env, ports: ['1:1']}}"), ("db/env", "A=\"b c\"\nB=included"),
            ("compose.override.yaml", "# services:\n")).ToStack();
        Assert.That(stack.Services.Single().TaskTemplate!.ContainerSpec!.Env, Is.EqualTo(["A=b c", "B=own"]));
        Assert.That(stack.Services[0].EndpointSpec!.Ports, Is.Null);
        Assert.That(stack.Warnings, Is.Empty);
    }

    private static ComposeProject Load(ComposeOptions options, params (string Path, string Text)[] files) => ComposeProject.Load([], options with
    {
        HasComposeMeaning = true,
        WorkingDirectory = "/app",
        OpenFile = path => Array.Find(files, file => $"/app/{file.Path}" == path).Text is { } text ? new MemoryStream(Encoding.UTF8.GetBytes(text)) : null,
    });
}
