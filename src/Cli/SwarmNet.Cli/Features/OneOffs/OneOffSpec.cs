using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Projects;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Compose;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar.Labels;
using TaskState = SwarmNet.Cli.Commands.Progress.TaskState;

namespace SwarmNet.Cli.Features.OneOffs;

/// <summary>
/// The job that runs a command with a service's image, environment, mounts, secrets, networks and policy, and gets none of its traffic.
/// </summary>
internal static partial class OneOffSpec
{
    // A service's name has at most 63 characters.
    private const int MaxStemLength = 50;

    private static readonly string[] s_serviceLabels =
        [StackLabels.Namespace, KnownLabels.AcceptFrom.Name, KnownLabels.EgressTo.Name, KnownLabels.EgressLimit.Name,
            KnownLabels.PolicyMode.Name, KnownLabels.ProjectGroup.Name];

    private static readonly string[] s_containerLabels =
        [StackLabels.Namespace, StackLabels.PullPolicy, StackLabels.Privileged, StackLabels.Devices, KnownLabels.LocalImage.Name,
            KnownLabels.ProjectFiles.Name, KnownLabels.NetworkOf.Name, KnownLabels.Eth0.Name, KnownLabels.DomainName.Name];

    /// <param name="service">The service's specification.</param>
    /// <param name="entrypoint">Null for the service's, and empty for none.</param>
    /// <param name="command">Takes the place of the service's arguments.</param>
    public static ServiceSpec Of(ServiceSpec service, string? entrypoint, List<string> command)
    {
        var (name, task) = (service.Name!, SpecParts.Copy(service).TaskTemplate);
        var container = task?.ContainerSpec ?? throw new CliException($"service {name} runs no container");
        if (entrypoint is not null)
        {
            // A service has no empty entrypoint, but one of its own replaces the image's.
            List<string> whole = entrypoint.Length > 0 ? [entrypoint, .. command] : command;
            container.Command = whole.Count > 0 ? whole : throw new CliException("name a command to run");
        }

        container.Mounts ??= [];
        foreach (var mount in container.Mounts)
        {
            mount.Source = SourceOf(service, mount.Source);
        }

        container.Args = entrypoint is null ? command : [];
        container.Labels = Only(container.Labels, s_containerLabels);
        container.Healthcheck = new() { Test = ["NONE"] };

        // With the service's aliases, it would get the service's requests.
        task.Networks = [.. (task.Networks ?? []).Select(network => new NetworkAttachmentConfig { Target = network.Target })];
        task.RestartPolicy = new() { Condition = "none" };
        task.LogDriver = new() { Name = "json-file", Options = new Dictionary<string, string> { ["max-size"] = "1g" } };
        var labels = Only(service.Labels, s_serviceLabels);
        labels[KnownLabels.OneOffOf.Name] = name;

        // The job waits for the node that has the volumes, instead of starting on empty ones.
        if (container.Mounts.Any(SpecParts.IsNodeVolume))
        {
            labels[KnownLabels.VolumePolicy.Name] = KnownLabels.VolumePolicy.TextIn(service.Labels) == "follow" ? "follow" : "stay";
        }

        return new()
        {
            Name = $"{name[..Math.Min(name.Length, MaxStemLength)]}-run-{RandomNumberGenerator.GetHexString(8, lowercase: true)}",
            Labels = labels,
            TaskTemplate = task,
            Mode = new() { ReplicatedJob = new() { MaxConcurrent = 1, TotalCompletions = 1 } },
        };
    }

    /// <summary>Binds the job to the node of the service's first replica, if its mounts may hold other data on other nodes.</summary>
    /// <param name="job">The result of <see cref="Of"/>.</param>
    /// <param name="listTasks">Asks for the service's tasks.</param>
    public static void PlaceWithData(ServiceSpec job, Func<List<TaskResponse>> listTasks)
    {
        var mounts = SpecParts.MountsOf(job);
        var hasHostPaths = mounts.Any(mount => HostMounts.PathOf(mount) is not null && mount.ReadOnly != true);
        if (!hasHostPaths && !mounts.Any(SpecParts.IsNodeVolume))
        {
            return;
        }

        // A volume may have moved since a task has ended, but a host's path stays where it was written.
        var first = listTasks().Where(task => task.NodeId.Length > 0 && (hasHostPaths || TaskState.IsRunning(task)))
            .OrderBy(task => task.SlotNumber).ThenByDescending(TaskState.IsRunning).ThenByDescending(task => task.Created)
            .FirstOrDefault();
        if (first is not null)
        {
            var placement = job.TaskTemplate!.Placement ??= new();
            placement.Constraints = [.. placement.Constraints ?? [], $"node.id=={first.NodeId}"];
        }
    }

    private static string? SourceOf(ServiceSpec service, string? source)
    {
        // As under Compose, anonymous volumes are the command's own.
        if (source is null || ProjectVolumeNames.IsAnonymousOf(service.Labels.ValueOf(StackLabels.Namespace), service.Name!, source))
        {
            return null;
        }

        return source.Contains("{{", StringComparison.Ordinal) ? OfFirstReplica(service, source) : source;
    }

    /// <summary>A job has another name and slot than its service's tasks, so the same template would name another volume.</summary>
    private static string OfFirstReplica(ServiceSpec service, string template)
    {
        var hasSlots = service.Mode is null or { Global: null, ReplicatedJob: null, GlobalJob: null };
        var source = Placeholder().Replace(template, field => field.Groups["slot"].Success ? (hasSlots ? "1" : "0") : service.Name!);
        return !OtherPlaceholder().IsMatch(source) ? source : throw new CliException(
            $"a one-off command would not get the data of {service.Name} under the name {template}: use `swarm service exec`");
    }

    [GeneratedRegex(@"\{\{\s*\.(?:(?<slot>Task\.Slot)|Service\.Name)\s*\}\}")]
    private static partial Regex Placeholder();

    // The job has the label with the stack's name too.
    [GeneratedRegex(@"\.Task\.Slot|\.Service\.(?!Labels\s+.com\.docker\.stack\.namespace.)")]
    private static partial Regex OtherPlaceholder();

    private static Dictionary<string, string> Only(IDictionary<string, string>? labels, string[] names) =>
        names.Where(name => labels.Has(name)).ToDictionary(name => name, name => labels![name]);
}
