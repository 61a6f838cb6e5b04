using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Commands.Projects;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar.Labels;
using Mount = Docker.DotNet.Models.Mount;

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
    public static JsonObject Of(Json service, string? entrypoint, List<string> command)
    {
        var (name, source) = (service.Text("Name"), service.At("TaskTemplate", "ContainerSpec"));
        var task = source.Exists ? service.At("TaskTemplate").ToNode() : throw new CliException($"service {name} runs no container");
        var container = task["ContainerSpec"]!.AsObject();
        if (entrypoint is not null)
        {
            // A service has no empty entrypoint, but one of its own replaces the image's.
            List<string> whole = entrypoint.Length > 0 ? [entrypoint, .. command] : command;
            (container["Command"], command) = (Texts(whole.Count > 0 ? whole : throw new CliException("name a command to run")), []);
        }

        container["Mounts"] = new JsonArray([.. source.Items("Mounts").Select(mount => MountOf(service, mount))]);
        container["Args"] = Texts(command);
        container["Labels"] = Only(source.At("Labels"), s_containerLabels);
        container["Healthcheck"] = new JsonObject { ["Test"] = Texts(["NONE"]) };

        // With the service's aliases, it would get the service's requests.
        var networks = service.Items("TaskTemplate", "Networks") is { Count: > 0 } own ? own : service.Items("Networks");
        task["Networks"] = new JsonArray([.. networks.Select(network => new JsonObject { ["Target"] = network.Text("Target") })]);
        task["RestartPolicy"] = new JsonObject { ["Condition"] = "none" };
        task["LogDriver"] = new JsonObject { ["Name"] = "json-file", ["Options"] = new JsonObject { ["max-size"] = "1g" } };
        var labels = Only(service.At("Labels"), s_serviceLabels);
        labels[KnownLabels.OneOffOf.Name] = name;
        var job = new JsonObject
        {
            ["Name"] = $"{name[..Math.Min(name.Length, MaxStemLength)]}-run-{RandomNumberGenerator.GetHexString(8, lowercase: true)}",
            ["Labels"] = labels,
            ["TaskTemplate"] = task,
            ["Mode"] = new JsonObject { ["ReplicatedJob"] = new JsonObject { ["MaxConcurrent"] = 1, ["TotalCompletions"] = 1 } },
        };

        // The job waits for the node that has the volumes, instead of starting on empty ones.
        if (MountsOf(job).Any(SpecParts.IsNodeVolume))
        {
            labels[KnownLabels.VolumePolicy.Name] = service.Text("Labels", KnownLabels.VolumePolicy.Name) == "follow" ? "follow" : "stay";
        }

        return job;
    }

    /// <summary>Binds the job to the node of the service's first replica, if its mounts may hold other data on other nodes.</summary>
    /// <param name="job">The result of <see cref="Of"/>.</param>
    /// <param name="listTasks">Asks for the service's tasks.</param>
    public static void PlaceWithData(JsonObject job, Func<List<Json>> listTasks)
    {
        var mounts = MountsOf(job);
        var hasHostPaths = mounts.Any(mount => HostMounts.PathOf(mount) is not null && mount.ReadOnly != true);
        if (!hasHostPaths && !mounts.Any(SpecParts.IsNodeVolume))
        {
            return;
        }

        // A volume may have moved since a task has ended, but a host's path stays where it was written.
        var first = listTasks().Where(task => task.Text("NodeID").Length > 0 && (hasHostPaths || TaskState.IsRunning(task)))
            .OrderBy(task => task.Number("Slot")).ThenByDescending(TaskState.IsRunning).ThenByDescending(task => task.Time("CreatedAt"))
            .FirstOrDefault();
        if (first is not null)
        {
            var placement = job["TaskTemplate"]!["Placement"] ??= new JsonObject();
            (placement["Constraints"] ??= new JsonArray()).AsArray().Add((JsonNode)$"node.id=={first.Text("NodeID")}");
        }
    }

    private static IList<Mount> MountsOf(JsonObject job) => SpecParts.MountsOf(job.Deserialize(EngineJson.Default.ServiceSpec));

    private static JsonObject MountOf(Json service, Json mount)
    {
        var (own, source) = (mount.ToNode(), mount.Text("Source"));
        if (ProjectVolumeNames.IsAnonymousOf(service.Text("Labels", StackLabels.Namespace), service.Text("Name"), source))
        {
            // As under Compose, anonymous volumes are the command's own.
            own.Remove("Source");
        }
        else if (source.Contains("{{", StringComparison.Ordinal))
        {
            own["Source"] = OfFirstReplica(service, source);
        }

        return own;
    }

    /// <summary>A job has another name and slot than its service's tasks, so the same template would name another volume.</summary>
    private static string OfFirstReplica(Json service, string template)
    {
        var hasSlots = service.At("Mode").Properties().TrueForAll(mode => mode.Name == "Replicated");
        var source = Placeholder().Replace(template, field => field.Groups["slot"].Success ? (hasSlots ? "1" : "0") : service.Text("Name"));
        return !OtherPlaceholder().IsMatch(source) ? source : throw new CliException(
            $"a one-off command would not get the data of {service.Text("Name")} under the name {template}: use `swarm service exec`");
    }

    [GeneratedRegex(@"\{\{\s*\.(?:(?<slot>Task\.Slot)|Service\.Name)\s*\}\}")]
    private static partial Regex Placeholder();

    // The job has the label with the stack's name too.
    [GeneratedRegex(@"\.Task\.Slot|\.Service\.(?!Labels\s+.com\.docker\.stack\.namespace.)")]
    private static partial Regex OtherPlaceholder();

    private static JsonArray Texts(IEnumerable<string> texts) => new([.. texts.Select(text => JsonValue.Create(text))]);

    private static JsonObject Only(Json labels, string[] names) =>
        new(names.Where(name => labels.At(name).Exists).Select(name => KeyValuePair.Create(name, (JsonNode?)labels.Text(name))));
}
