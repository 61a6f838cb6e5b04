using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>Plans <c>up --renew-anon-volumes</c>, and points to it where an old volume hides what a build has made.</summary>
internal sealed class AnonymousVolumes(ProjectDraft draft)
{
    private const string Flag = "renew-anon-volumes";

    /// <summary>Sets the anonymous volumes of these services aside.</summary>
    public static VolumeReset ResetOf(CliContext context, string stack, List<string> services) =>
        new(context, new(stack) { Services = services }, services);

    /// <summary>The flag applies to the named services, or else to all.</summary>
    public bool AreRenewed(ServiceSpec service) => draft.Invocation.Flags.IsGiven(Flag) && (draft.Invocation.Args.Count == 0
        || draft.Invocation.Args.Any(key => DeployedProject.NameOf(draft.Stack.Name, key) == service.Name));

    public void Plan(List<(ServiceSpec Service, string Target, string Volume)> mounted)
    {
        if (draft.Invocation.Flags.IsGiven(Flag) && draft.Invocation.Flags.IsGiven("no-start"))
        {
            throw new CliException($"--{Flag} starts the services that it renews: leave --no-start out");
        }

        List<string> services = [.. mounted.Select(one => one.Service).Where(AreRenewed).Select(service => service.Name!).Distinct()];
        if (services.Count > 0 && ResetOf(draft.Invocation.Context, draft.Stack.Name, services).Check() is { Count: > 0 } volumes)
        {
            draft.Plan.Renewed.AddRange(
                services.Where(service => volumes.Exists(volume => ProjectVolumeNames.IsAnonymousOf(draft.Stack.Name, service, volume))));
            draft.Plan.Notes.Sentences.Add($"Renewing these anonymous volumes:{draft.Plan.Notes.List(volumes)}");
        }

        foreach (var (service, target, volume) in mounted.Where(one => draft.Plan.Swarm.Volumes.GetValueOrDefault(one.Volume)))
        {
            // A one-off command gets volumes of its own.
            if (draft.Invocation.Command.Name == "up" && !AreRenewed(service) && GetsNewBuild(service))
            {
                draft.Plan.Notes.Sentences.Add($"Keeping volume {volume}, which hides the image's {target} from {service.Name} "
                    + $"(-V {service.Name![(draft.Stack.Name.Length + 1)..]} sets it aside)");
            }
        }
    }

    /// <summary>Null for an image from a registry.</summary>
    private static string? OwnImageOf(ServiceSpec? service) => service?.TaskTemplate?.ContainerSpec is { } container
        ? Protocol.LocalImage.Of(container.Image!, container.Labels)?.Id ?? KnownLabels.BuiltImage.TextIn(container.Labels)
        : null;

    private bool GetsNewBuild(ServiceSpec service) =>
        OwnImageOf(service) is { } image && image != OwnImageOf(draft.Running.GetValueOrDefault(service.Name!));
}
