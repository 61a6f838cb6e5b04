using System.Globalization;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Cli.Templates;
using SwarmNet.Compose;
using TaskState = SwarmNet.Cli.Commands.Progress.TaskState;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>A replica of a service, described as Compose describes a container. Pure.</summary>
/// <param name="Service">The service.</param>
/// <param name="Slot">The replica's tasks, oldest first. Empty if the service has never started.</param>
internal sealed record Replica(ProjectService Service, List<TaskResponse> Slot)
{
    public TaskResponse? Task { get; } = Slot.Count > 0 ? ProjectService.CurrentOf(Slot) : null;

    /// <summary>The service in the files; null without those.</summary>
    public DeclaredService? Declared { get; init; }

    /// <summary>The name that its container would have under Compose, unless that leads to another project.</summary>
    public string Name
    {
        get
        {
            if (Service.IsOneOff)
            {
                return Service.Name;
            }

            var stated = Service.Stored.Labels.ValueOf(Grammar.Labels.KnownLabels.ContainerName.Name).OrNull()
                ?? Declared?.ContainerName;
            var isYielded = Service.Stored.YieldedNames.Any(name => name == stated);
            return stated is null || isYielded ? $"{Project}-{Service.Key}-{Math.Max(Service.IndexOf(Task), 1)}" : stated;
        }
    }

    public string Id => Task.ContainerId.OrNull() ?? Task?.ID ?? "";

    public string State
    {
        get
        {
            if (ProjectService.HasProcess(Task))
            {
                return TaskState.IsWanted(Task) ? "running" : "removing";
            }

            if (Task is not null && !ProjectService.IsLive(Task))
            {
                return "exited";
            }

            return Slot.Count > 1 ? "restarting" : "created";
        }
    }

    /// <summary>Whether Compose lists it without <c>--all</c>.</summary>
    public bool IsUp => State is "running" or "restarting";

    private string Project => Service.Stored.Labels.ValueOf(StackLabels.Namespace);

    /// <summary>A replacement that never started has no exit code of its own.</summary>
    private int ExitCode => State is "exited" or "restarting"
        ? ExitCodeOf(Slot is [.., var before, _] && (IsUp || IsUnstarted(before)) ? before : Task)
        : 0;

    public static IEnumerable<Replica> Of(ProjectService service)
    {
        var slots = service.Slots.FindAll(slot => service.IsStopped || slot[^1].State != "shutdown");
        return (service.IsStopped ? slots.DefaultIfEmpty([]) : slots).Select(slot => new Replica(service, slot));
    }

    /// <param name="container">What its node lists; null if that does not answer.</param>
    /// <param name="node">The name of its node.</param>
    /// <param name="now">The client's clock.</param>
    /// <param name="truncates">Whether long values are cut.</param>
    public TemplateRow ToRow(ContainerSummary? container, string node, DateTimeOffset now, bool truncates)
    {
        var spec = Task is null ? Service.Container : Task.Container;
        var (image, mounts) = (spec.Image ?? "", container?.Mounts ?? []);
        var command = container?.Command.OrNull() ?? string.Join(' ', (spec.Command ?? []).Concat(spec.Args ?? []));
        var created = Task is null ? Service.Stored.CreatedAt ?? default(DateTimeOffset) : Task.Created;
        var labels = (container is null ? spec.Labels : container.Labels)?.ToDictionary() ?? [];
        var status = State == "running" && container is not null ? container.Status : StatusAt(now);
        var ports = PortsOf(container);
        var publishers = Json.Parse(new JsonArray([.. ports.Select(PublisherOf)]).ToJsonString());
        return new("*formatter.ContainerContext")
        {
            ["Command"] = GoText.Quote(truncates ? GoText.Ellipsis(command, 20) : command),
            ["CreatedAt"] = PrettyTime.GoFormat(PrettyTime.OfUnixSeconds(created.ToUnixTimeSeconds())),
            ["Engine"] = "",
            ["ExitCode"] = (long)ExitCode,
            ["Health"] = status.Split(' ', '(', ')').FirstOrDefault(word => word is "unhealthy" or "healthy" or "starting") ?? "",
            ["ID"] = truncates ? GoText.ShortId(Id) : Id,
            ["Image"] = Service.Stored.Labels.ValueOf(StackLabels.Image) is { Length: > 0 } written
                && image == Service.Stored.Image ? written : ImageName.WithoutDigest(image),
            ["Labels"] = string.Join(',', labels.Select(label => $"{label.Key}={label.Value}")),
            ["LocalVolumes"] = $"{spec.Mounts?.Count(mount => mount.Type == "volume") ?? 0}",
            ["Mounts"] = string.Join(',', mounts.Select(mount => mount.Name?.OrNull() ?? mount.Source)),
            ["Name"] = Name,
            ["Names"] = Name,
            ["Networks"] = string.Join(',', (Task?.NetworksAttachments ?? []).Select(one => one.Network?.Spec)
                .Where(network => network?.Ingress != true).Select(network => network?.Name)),
            ["Node"] = node,
            ["Ports"] = string.Join(", ", ports),
            ["Project"] = Project,
            ["Publishers"] = new JsonField("Publishers", publishers.Element),
            ["RunningFor"] = PrettyTime.Ago(created, now),
            ["Service"] = Service.Key,
            ["Size"] = "0B",
            ["State"] = State,
            ["Status"] = status,
            Labels = labels,
        };
    }

    /// <summary>As in Docker, a container that could not be started has the exit code 128.</summary>
    private static int ExitCodeOf(TaskResponse? task) =>
        task.State is "failed" or "rejected" && ProjectService.ExitCodeOf(task) == 0
            ? 128 : ProjectService.ExitCodeOf(task);

    private static JsonObject PublisherOf(Port port) =>
        new() { ["URL"] = port.Address, ["TargetPort"] = port.Target, ["PublishedPort"] = port.Published, ["Protocol"] = port.Protocol };

    private bool IsUnstarted(TaskResponse before) => Task.State == "shutdown" && before.State == "failed"
        && ProjectService.ExitCodeOf(Task) == 0 && Task.Timestamp - Task.Created < TimeSpan.FromSeconds(5);

    private string StatusAt(DateTimeOffset now)
    {
        var age = Humanize.Duration(now - Task.Timestamp);
        return State switch
        {
            "running" => $"Up {age} (its node does not answer)",
            "exited" or "restarting" => $"{GoText.Pretty(State)} ({ExitCode}) {age} ago",
            _ => GoText.Pretty(State),
        };
    }

    private List<Port> PortsOf(ContainerSummary? container)
    {
        var bound = Service.Stored.Ports.Where(port => port.PublishMode != "host").Concat(Task.Ports);
        var published = (
            from port in bound
            from address in ProjectAddresses.ScopesOf(Service.Stored, port).DefaultIfEmpty("0.0.0.0")
            select new Port(port.Target, port.Protocol ?? "", address, port.Published)).ToList();
        var declared =
            from parts in (Declared?.Expose ?? []).Select(text => $"{text}/tcp".Split('/'))
            select new Port(long.TryParse(parts[0], CultureInfo.InvariantCulture, out var number) ? number : 0, parts[1]);
        var exposed = (container?.Ports ?? []).Select(port => new Port(port.PrivatePort, port.Type)).Concat(declared)
            .Except(published.Select(port => new Port(port.Target, port.Protocol))).Where(port => port.Target > 0);
        return IsUp ? [.. published.Concat(exposed).OrderBy(port => port.Target)] : [];
    }

    private sealed record Port(long Target, string Protocol, string Address = "", long Published = 0)
    {
        public override string ToString() => (Published > 0 ? $"{Address}:{Published}->" : "") + $"{Target}/{Protocol}";
    }
}
