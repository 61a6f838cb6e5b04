using System.Globalization;
using System.Text.Json.Nodes;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Cli.Templates;
using SwarmNet.Compose;
using TaskState = SwarmNet.Cli.Commands.Progress.TaskState;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>A replica of a service, described as Compose describes a container. Pure.</summary>
/// <param name="Service">The service.</param>
/// <param name="Slot">The replica's tasks, oldest first. Empty if the service has never started.</param>
internal sealed record Replica(ProjectService Service, List<Json> Slot)
{
    public Json Task { get; } = Slot.Count > 0 ? ProjectService.CurrentOf(Slot) : Json.Absent;

    /// <summary>The service in the files; null without those.</summary>
    public JsonNode? Declared { get; init; }

    /// <summary>The name that its container would have under Compose, unless that leads to another project.</summary>
    public string Name
    {
        get
        {
            if (Service.IsOneOff)
            {
                return Service.Name;
            }

            var stated = Service.Stored.Text("Spec", "Labels", Grammar.Labels.KnownLabels.ContainerName.Name).OrNull()
                ?? Declared?["container_name"]?.ToString();
            var isYielded = Service.Stored.Items("YieldedNames").Exists(name => name.Text() == stated);
            return stated is null || isYielded ? $"{Project}-{Service.Key}-{Math.Max(Service.IndexOf(Task), 1)}" : stated;
        }
    }

    public string Id => Task.Text("Status", "ContainerStatus", "ContainerID").OrNull() ?? Task.Text("ID");

    public string State
    {
        get
        {
            if (ProjectService.HasProcess(Task))
            {
                return TaskState.IsWanted(Task) ? "running" : "removing";
            }

            if (Task.Exists && !ProjectService.IsLive(Task))
            {
                return "exited";
            }

            return Slot.Count > 1 ? "restarting" : "created";
        }
    }

    /// <summary>Whether Compose lists it without <c>--all</c>.</summary>
    public bool IsUp => State is "running" or "restarting";

    private string Project => Service.Stored.Text("Spec", "Labels", StackLabels.Namespace);

    /// <summary>A replacement that never started has no exit code of its own.</summary>
    private int ExitCode => State is "exited" or "restarting"
        ? ExitCodeOf(Slot is [.., var before, _] && (IsUp || IsUnstarted(before)) ? before : Task)
        : 0;

    public static IEnumerable<Replica> Of(ProjectService service)
    {
        var slots = service.Slots.FindAll(slot => service.IsStopped || slot[^1].Text("Status", "State") != "shutdown");
        return (service.IsStopped ? slots.DefaultIfEmpty([]) : slots).Select(slot => new Replica(service, slot));
    }

    /// <param name="container">What its node lists; absent if that does not answer.</param>
    /// <param name="node">The name of its node.</param>
    /// <param name="now">The client's clock.</param>
    /// <param name="truncates">Whether long values are cut.</param>
    public TemplateRow ToRow(Json container, string node, DateTimeOffset now, bool truncates)
    {
        var spec = Task.Exists ? Task.At("Spec", "ContainerSpec") : Service.Container;
        var command = container.Text("Command").OrNull()
            ?? string.Join(' ', spec.Items("Command").Concat(spec.Items("Args")).Select(word => word.Text()));
        var created = (Task.Exists ? Task : Service.Stored).Time("CreatedAt");
        var labels = (container.Exists ? container : spec).Properties("Labels")
            .ToDictionary(label => label.Name, label => label.Value.Text());
        var status = State == "running" && container.Exists ? container.Text("Status") : StatusAt(now);
        var publishers = Json.Parse(new JsonArray([.. Publishers(container)]).ToJsonString());
        return new("*formatter.ContainerContext")
        {
            ["Command"] = GoText.Quote(truncates ? GoText.Ellipsis(command, 20) : command),
            ["CreatedAt"] = PrettyTime.GoFormat(PrettyTime.OfUnixSeconds(created.ToUnixTimeSeconds())),
            ["Engine"] = "",
            ["ExitCode"] = (long)ExitCode,
            ["Health"] = status.Split(' ', '(', ')').FirstOrDefault(word => word is "unhealthy" or "healthy" or "starting") ?? "",
            ["ID"] = truncates ? GoText.ShortId(Id) : Id,
            ["Image"] = Service.Stored.Text("Spec", "Labels", StackLabels.Image) is { Length: > 0 } written
                && spec.Text("Image") == Service.Container.Text("Image") ? written : ImageName.WithoutDigest(spec.Text("Image")),
            ["Labels"] = string.Join(',', labels.Select(label => $"{label.Key}={label.Value}")),
            ["LocalVolumes"] = $"{spec.Items("Mounts").Count(mount => mount.Text("Type") == "volume")}",
            ["Mounts"] = string.Join(',', container.Items("Mounts").Select(mount => mount.Text("Name").OrNull() ?? mount.Text("Source"))),
            ["Name"] = Name,
            ["Names"] = Name,
            ["Networks"] = string.Join(',', Task.Items("NetworksAttachments").Select(one => one.At("Network", "Spec"))
                .Where(network => !network.IsTrue("Ingress")).Select(network => network.Text("Name"))),
            ["Node"] = node,
            ["Ports"] = string.Join(", ", publishers.Items().Select(Spell)),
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
    private static int ExitCodeOf(Json task) =>
        task.Text("Status", "State") is "failed" or "rejected" && ProjectService.ExitCodeOf(task) == 0
            ? 128 : ProjectService.ExitCodeOf(task);

    private static string Spell(Json port) =>
        (port.Number("PublishedPort") > 0 ? $"{port.Text("URL")}:{port.Number("PublishedPort")}->" : "")
        + $"{port.Number("TargetPort")}/{port.Text("Protocol")}";

    private bool IsUnstarted(Json before) => Task.Text("Status", "State") == "shutdown" && before.Text("Status", "State") == "failed"
        && ProjectService.ExitCodeOf(Task) == 0 && Task.Time("Status", "Timestamp") - Task.Time("CreatedAt") < TimeSpan.FromSeconds(5);

    private string StatusAt(DateTimeOffset now)
    {
        var age = Humanize.Duration(now - Task.Time("Status", "Timestamp"));
        return State switch
        {
            "running" => $"Up {age} (its node does not answer)",
            "exited" or "restarting" => $"{GoText.Pretty(State)} ({ExitCode}) {age} ago",
            _ => GoText.Pretty(State),
        };
    }

    private IEnumerable<JsonNode> Publishers(Json container)
    {
        var bound = Service.Stored.Items("Endpoint", "Ports").Where(port => port.Text("PublishMode") != "host")
            .Concat(Task.Items("Status", "PortStatus", "Ports"));
        var published = (
            from port in bound
            from address in ProjectAddresses.ScopesOf(Service.Stored, port).DefaultIfEmpty("0.0.0.0")
            select new Port(port.Number("TargetPort"), port.Text("Protocol"), address, port.Number("PublishedPort"))).ToList();
        var declared =
            from parts in (Declared?["expose"]?.AsArray() ?? []).Select(text => $"{text}/tcp".Split('/'))
            select new Port(long.TryParse(parts[0], CultureInfo.InvariantCulture, out var number) ? number : 0, parts[1]);
        var exposed = container.Items("Ports").Select(port => new Port(port.Number("PrivatePort"), port.Text("Type"))).Concat(declared)
            .Except(published.Select(port => new Port(port.Target, port.Protocol))).Where(port => port.Target > 0);
        return published.Concat(exposed).Where(_ => IsUp).OrderBy(port => port.Target).Select(port => new JsonObject
        {
            ["URL"] = port.Address,
            ["TargetPort"] = port.Target,
            ["PublishedPort"] = port.Published,
            ["Protocol"] = port.Protocol,
        });
    }

    private sealed record Port(long Target, string Protocol, string Address = "", long Published = 0);
}
