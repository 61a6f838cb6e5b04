using SwarmNet.Cli.Client;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.Migration;

namespace SwarmNet.Cli.Migration;

/// <summary>Gathers what the <see cref="CarryPlan"/> needs from both daemons, and changes nothing.</summary>
internal sealed class ContainerSurvey(MigratingHost host, string dockerRoot)
{
    public static List<string> Written(EngineClient engine, ContainerDetails container) => WrittenFiles.Of(
        container,
        MigratingHost.Find(engine, $"/containers/{container.Id}/changes").ReadAll<FileChange>(),
        path => new DirectoryInfo($"/proc/{container.State.Pid}/root{path}") is { Exists: true, LinkTarget: null });

    public List<CarriedContainer> Plan(List<ContainerDetails> dockerContainers, Findings findings) => new CarryPlan
    {
        DockerContainers = dockerContainers,
        DockerNetworks = host.Docker.GetAll<EngineNetwork>("/networks"),
        OwnContainers = MigratingHost.Containers(host.Own),
        OwnNetworks = host.Own.GetAll<EngineNetwork>("/networks"),
        Examine = Examine,
        WrittenHere = container => Written(host.Own, container),
        FindCollision = DockerBridges.FindCollision,
        Options = host.MergedOptions(),
    }.Decide(findings);

    private SourceContainer Examine(ContainerDetails container)
    {
        var (id, reference) = (container.Image, container.Config.Image);

        // An ID may be another one here.
        var isId = id.StartsWith(reference, StringComparison.Ordinal) || id.StartsWith($"sha256:{reference}", StringComparison.Ordinal);
        return new SourceContainer(
            container,
            new Json(new DockerNode(dockerRoot).ContainerRecord(container.Id)),
            ImageCopy.Inspect(host.Docker, id),
            IsImageNamed: !isId && ImageCopy.Inspect(host.Docker, reference)?.Id == id,
            Written(host.Docker, container));
    }
}
