using System.Text.Json;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose.Notation;

namespace SwarmNet.Cli.Commands;

/// <summary><c>service inspect --pretty</c>. The odd mix of tabs and blanks is Docker's.</summary>
internal sealed class ServicePretty(TextWriter output, Json service, Names names, DateTimeOffset now)
{
    private readonly Json _spec = service.At("Spec");
    private readonly Json _container = service.At("Spec", "TaskTemplate", "ContainerSpec");

    public void Write()
    {
        Line($"\nID:\t\t{service.Text("ID")}");
        Line($"Name:\t\t{_spec.Text("Name")}");
        var labels = Sorted(_spec.At("Labels"));
        Section("Labels:", labels.ConvertAll(label => $" {label.Name}={label.Value.Text()}"));

        var mode = _spec.At("Mode");
        Line("Service Mode:" + (mode.At("Global").Exists ? "\tGlobal" : mode.At("Replicated").Exists ? "\tReplicated" : ""));
        LineIf(mode.At("Replicated").Exists, $" Replicas:\t{mode.Number("Replicated", "Replicas")}");

        WriteUpdateStatus();
        WritePlacement();
        WriteUpdateConfig("UpdateConfig", "Update order:      ");
        WriteUpdateConfig("RollbackConfig", "Rollback order:    ");
        WriteContainer();
        WriteFiles("Configs", "ConfigName");
        WriteFiles("Secrets", "SecretName");
        WriteLogDriver();
        WriteResources();
        var networks = _spec.Items("TaskTemplate", "Networks").Concat(_spec.Items("Networks"))
            .Select(network => names.Network(network.Text("Target"))).Distinct().ToList();
        LineIf(networks.Count > 0, $"Networks:{string.Concat(networks.Select(network => " " + network))} ");
        Line($"Endpoint Mode:\t{_spec.Text("EndpointSpec", "Mode")}");
        WritePorts();
        WriteHealthcheck();
    }

    private static List<JsonMember> Sorted(Json map) => [.. map.Properties().OrderBy(property => property.Name, StringComparer.Ordinal)];

    private void Line(string text) => output.Write(text + "\n");

    private void LineIf(bool condition, string text) => output.Write(condition ? text + "\n" : "");

    private void Section(string title, List<string> lines) =>
        LineIf(lines.Count > 0, string.Join('\n', lines.Select(PrintableWriter.Cell).Prepend(title)));

    private void WriteUpdateStatus()
    {
        var status = service.At("UpdateStatus");
        if (status.Text("State").Length == 0)
        {
            return;
        }

        Line("UpdateStatus:");
        Line($" State:\t\t{status.Text("State")}");
        LineIf(status.At("StartedAt").Exists, $" Started:\t{PrettyTime.Ago(status.Time("StartedAt"), now)}");
        if (status.Text("State") == "completed" && status.At("CompletedAt").Exists)
        {
            Line($" Completed:\t{PrettyTime.Ago(status.Time("CompletedAt"), now)}");
        }

        Line($" Message:\t{status.Text("Message")}");
    }

    private void WritePlacement()
    {
        Line("Placement:");
        var placement = _spec.At("TaskTemplate", "Placement");
        var constraints = placement.Items("Constraints").Select(item => item.Text()).ToList();
        LineIf(constraints.Count > 0, $" Constraints:\t[{string.Join(' ', constraints)}]");

        var preferences = placement.Items("Preferences").Where(item => item.At("Spread").Exists)
            .Select(item => "spread=" + item.Text("Spread", "SpreadDescriptor")).ToList();
        LineIf(preferences.Count > 0, $" Preferences:   [{string.Join(' ', preferences)}]");
        LineIf(placement.Number("MaxReplicas") > 0, $" Max Replicas Per Node:   {placement.Number("MaxReplicas")}");
    }

    private void WriteUpdateConfig(string name, string orderTitle)
    {
        var config = _spec.At(name);
        if (!config.Exists)
        {
            return;
        }

        Line($"{name}:");
        Line($" Parallelism:\t{config.Number("Parallelism")}");
        LineIf(config.Number("Delay") != 0, $" Delay:\t\t{GoDuration.Format(config.Number("Delay"))}");
        Line($" On failure:\t{config.Text("FailureAction")}");
        LineIf(config.Number("Monitor") != 0, $" Monitoring Period: {GoDuration.Format(config.Number("Monitor"))}");
        Line($" Max failure ratio: {GoText.Float(config.At("MaxFailureRatio") is { ValueKind: JsonValueKind.Number } ratio ? ratio.Element.GetDouble() : 0)}");
        LineIf(config.Text("Order").Length > 0, $" {orderTitle}{config.Text("Order")}");
    }

    private void WriteContainer()
    {
        Line("ContainerSpec:");
        Line($" Image:\t\t{_container.Text("Image")}");
        Words(" Args:\t\t", "Args");
        Words(" Env:\t\t", "Env");
        LineIf(_container.Text("Dir").Length > 0, $" Dir:\t\t{_container.Text("Dir")}");
        LineIf(_container.At("Init").Exists, $" Init:\t\t{(_container.IsTrue("Init") ? "true" : "false")}");
        LineIf(_container.Text("User").Length > 0, $" User: {_container.Text("User")}");

        var add = _container.Items("CapabilityAdd").Select(item => item.Text()).ToList();
        var drop = _container.Items("CapabilityDrop").Select(item => item.Text()).ToList();
        if (add.Count + drop.Count > 0)
        {
            Line("Capabilities:");
            LineIf(add.Count > 0, $" Add: {string.Join(", ", add)}");
            LineIf(drop.Count > 0, $" Drop: {string.Join(", ", drop)}");
        }

        var sysctls = Sorted(_container.At("Sysctls"));
        Section("SysCtls:", sysctls.ConvertAll(item => $" {item.Name}: {item.Value.Text()}"));

        var ulimits = _container.Items("Ulimits").OrderBy(item => item.Text("Name"), StringComparer.Ordinal).ToList();
        Section("Ulimits:", ulimits.ConvertAll(item => $" {item.Text("Name")}: {item.Number("Soft")}:{item.Number("Hard")}"));

        var mounts = _container.Items("Mounts");
        if (mounts.Count > 0)
        {
            Line("Mounts:");
            mounts.ForEach(mount => Line(
                $" Target:\t{mount.Text("Target")}\n  Source:\t{mount.Text("Source")}\n  ReadOnly:\t{(mount.IsTrue("ReadOnly") ? "true" : "false")}\n  Type:\t\t{mount.Text("Type")}"));
        }
    }

    private void Words(string title, string name)
    {
        var words = _container.Items(name).Select(item => item.Text() + " ").ToList();
        LineIf(words.Count > 0, title + string.Concat(words));
    }

    private void WriteFiles(string kind, string nameField)
    {
        var files = _container.Items(kind);
        if (files.Count == 0)
        {
            return;
        }

        Line($"{kind}:");
        files.ForEach(file => Line($" Target:\t{file.Text("File", "Name")}\n  Source:\t{file.Text(nameField)}"));
    }

    private void WriteLogDriver()
    {
        var driver = _spec.At("TaskTemplate", "LogDriver");
        if (!driver.Exists)
        {
            return;
        }

        Line($"Log Driver:\n Name:\t\t{driver.Text("Name")}");
        var options = Sorted(driver.At("Options"));
        Section(" LogOpts:", options.ConvertAll(option => $"  {option.Name}:       {option.Value.Text()}"));

        Line("");
    }

    private void WriteResources()
    {
        var resources = _spec.At("TaskTemplate", "Resources");
        if (!resources.Exists)
        {
            return;
        }

        Line("Resources:");
        foreach (var (title, part) in new[] { ("Reservations", resources.At("Reservations")), ("Limits", resources.At("Limits")) })
        {
            var (cpus, memory, pids) = (part.Number("NanoCPUs"), part.Number("MemoryBytes"), part.Number("Pids"));
            if (cpus == 0 && memory == 0 && pids == 0)
            {
                continue;
            }

            Line($" {title}:");
            LineIf(cpus != 0, $"  CPU:\t\t{GoText.Float(cpus / 1e9)}");
            LineIf(memory != 0, $"  Memory:\t{Humanize.BinarySize(memory)}");
            LineIf(pids != 0, $"  PIDs:\t\t{pids}");
        }
    }

    private void WritePorts()
    {
        var ports = service.Items("Endpoint", "Ports");
        if (ports.Count == 0)
        {
            return;
        }

        Line("Ports:");
        for (var i = 0; i < ports.Count; i++)
        {
            var port = ports[i];
            Line($" PublishedPort = {port.Number("PublishedPort")}\n  Protocol = {port.Text("Protocol")}\n  TargetPort = {port.Number("TargetPort")}");
            Line($"  PublishMode = {port.Text("PublishMode")}{(i == ports.Count - 1 ? " " : "")}");
        }
    }

    private void WriteHealthcheck()
    {
        var check = _container.At("Healthcheck");
        if (!check.Exists)
        {
            return;
        }

        Line($" Healthcheck:\n  Interval = {GoDuration.Format(check.Number("Interval"))}\n  Retries = {check.Number("Retries")}");
        Line($"  StartPeriod =\t{GoDuration.Format(check.Number("StartPeriod"))}\n  Timeout =\t{GoDuration.Format(check.Number("Timeout"))}");
        var tests = check.Items("Test");
        if (tests.Count > 0)
        {
            Line("  Tests:");
            for (var i = 0; i < tests.Count; i++)
            {
                Line($"\t Test = {tests[i].Text()}{(i == tests.Count - 1 ? " " : "")}");
            }
        }
    }
}
