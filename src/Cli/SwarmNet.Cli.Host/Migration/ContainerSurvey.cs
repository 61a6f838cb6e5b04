using SwarmNet.Cli.Client;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.Migration;

namespace SwarmNet.Cli.Migration;

/// <summary>Gathers what the <see cref="CarryPlan"/> needs from both daemons, and changes nothing.</summary>
internal sealed class ContainerSurvey(MigratingHost host, string dockerRoot)
{
    public static List<string> Written(EngineClient engine, Json container) => WrittenFiles.Of(
        container,
        MigratingHost.Find(engine, $"/containers/{container.Text("Id")}/changes"),
        path => new DirectoryInfo($"/proc/{container.Number("State", "Pid")}/root{path}") is { Exists: true, LinkTarget: null });

    public List<CarriedContainer> Plan(List<Json> dockerContainers, Findings findings) => new CarryPlan
    {
        DockerContainers = dockerContainers,
        DockerNetworks = host.Docker.Get("/networks").Items(),
        OwnContainers = MigratingHost.Containers(host.Own),
        OwnNetworks = host.Own.Get("/networks").Items(),
        Examine = Examine,
        WrittenHere = container => Written(host.Own, container),
        FindCollision = DockerBridges.FindCollision,
        Options = host.MergedOptions(),
    }.Decide(findings);

    private SourceContainer Examine(Json container)
    {
        var (id, reference) = (container.Text("Image"), container.Text("Config", "Image"));

        // An ID may be another one here.
        var isId = id.StartsWith(reference, StringComparison.Ordinal) || id.StartsWith($"sha256:{reference}", StringComparison.Ordinal);
        return new SourceContainer(
            container,
            new Json(new DockerNode(dockerRoot).ContainerRecord(container.Text("Id"))),
            ImageCopy.Inspect(host.Docker, id),
            IsImageNamed: !isId && ImageCopy.Inspect(host.Docker, reference).Text("Id") == id,
            Written(host.Docker, container));
    }
}
