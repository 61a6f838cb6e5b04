using System.Globalization;
using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose.Notation;

namespace SwarmNet.Cli.Commands;

/// <summary><c>service inspect --pretty</c>. The odd mix of tabs and blanks is Docker's.</summary>
internal sealed class ServicePretty(TextWriter output, Json answer, Names names, DateTimeOffset now)
{
    private readonly EngineService _service = answer.Read<EngineService>();

    private ContainerSpec Container => _service.Container;

    public void Write()
    {
        Line($"\nID:\t\t{_service.ID}");
        Line($"Name:\t\t{_service.Name}");
        Section("Labels:", Labels.Sorted(_service.Labels).Select(label => $" {label.Key}={label.Value}"));

        var mode = _service.Mode;
        Line("Service Mode:" + (mode.Global is not null ? "\tGlobal" : mode.Replicated is not null ? "\tReplicated" : ""));
        LineIf(mode.Replicated is not null, $" Replicas:\t{_service.Replicas}");

        WriteUpdateStatus();
        WritePlacement();
        WriteUpdateConfig("UpdateConfig", _service.Spec?.UpdateConfig, "Update order:      ");
        WriteUpdateConfig("RollbackConfig", _service.Spec?.RollbackConfig, "Rollback order:    ");
        WriteContainer();
        WriteFiles("Configs", Container.Configs?.Select(config => (config.File?.Name, config.ConfigName)));
        WriteFiles("Secrets", Container.Secrets?.Select(secret => (secret.File?.Name, secret.SecretName)));
        WriteLogDriver();
        WriteResources();

        // Old specs have their networks on the service, where the type has none any more.
        var networks = (_service.Template.Networks ?? []).Concat(answer.At("Spec", "Networks").ReadAll<NetworkAttachmentConfig>())
            .Select(network => names.Network(network.Target ?? "")).Distinct().ToList();
        LineIf(networks.Count > 0, $"Networks:{string.Concat(networks.Select(network => " " + network))} ");
        Line($"Endpoint Mode:\t{_service.Spec?.EndpointSpec?.Mode}");
        WritePorts();
        WriteHealthcheck();
    }

    private static string Duration(TimeSpan? span) => GoDuration.Format((span?.Ticks ?? 0) * TimeSpan.NanosecondsPerTick);

    private static string Word(bool? value) => value == true ? "true" : "false";

    private void Line(string text) => output.Write(text + "\n");

    private void LineIf(bool condition, string text) => output.Write(condition ? text + "\n" : "");

    private void Section(string title, IEnumerable<string> lines) =>
        LineIf(lines.Any(), string.Join('\n', lines.Select(PrintableWriter.Cell).Prepend(title)));

    private void WriteUpdateStatus()
    {
        if (_service.UpdateStatus is not { State.Length: > 0 } status)
        {
            return;
        }

        Line("UpdateStatus:");
        Line($" State:\t\t{status.State}");
        if (status.StartedAt is { } started)
        {
            Line($" Started:\t{PrettyTime.Ago(started, now)}");
        }

        if (status is { State: "completed", CompletedAt: { } completed })
        {
            Line($" Completed:\t{PrettyTime.Ago(completed, now)}");
        }

        Line($" Message:\t{status.Message}");
    }

    private void WritePlacement()
    {
        Line("Placement:");
        var placement = _service.Template.Placement ?? new();
        LineIf(placement.Constraints?.Count > 0, $" Constraints:\t[{string.Join(' ', placement.Constraints ?? [])}]");

        var preferences = (placement.Preferences ?? []).Where(item => item.Spread is not null)
            .Select(item => "spread=" + item.Spread!.SpreadDescriptor).ToList();
        LineIf(preferences.Count > 0, $" Preferences:   [{string.Join(' ', preferences)}]");
        LineIf(placement.MaxReplicas > 0, $" Max Replicas Per Node:   {placement.MaxReplicas}");
    }

    private void WriteUpdateConfig(string name, SwarmUpdateConfig? config, string orderTitle)
    {
        if (config is null)
        {
            return;
        }

        Line($"{name}:");
        Line($" Parallelism:\t{config.Parallelism}");
        LineIf(config.Delay is { Ticks: not 0 }, $" Delay:\t\t{Duration(config.Delay)}");
        Line($" On failure:\t{config.FailureAction}");
        LineIf(config.Monitor is { Ticks: not 0 }, $" Monitoring Period: {Duration(config.Monitor)}");

        // A cast to double would turn 0.1 into 0.10000000149.
        var ratio = double.Parse(config.MaxFailureRatio.ToString(CultureInfo.InvariantCulture), CultureInfo.InvariantCulture);
        Line($" Max failure ratio: {GoText.Float(ratio)}");
        LineIf(config.Order.Length > 0, $" {orderTitle}{config.Order}");
    }

    private void WriteContainer()
    {
        Line("ContainerSpec:");
        Line($" Image:\t\t{Container.Image}");
        Words(" Args:\t\t", Container.Args ?? []);
        Words(" Env:\t\t", Container.Env ?? []);
        LineIf(Container.Dir?.Length > 0, $" Dir:\t\t{Container.Dir}");
        LineIf(Container.Init is not null, $" Init:\t\t{Word(Container.Init)}");
        LineIf(Container.User?.Length > 0, $" User: {Container.User}");

        var (add, drop) = (Container.CapabilityAdd ?? [], Container.CapabilityDrop ?? []);
        if (add.Count + drop.Count > 0)
        {
            Line("Capabilities:");
            LineIf(add.Count > 0, $" Add: {string.Join(", ", add)}");
            LineIf(drop.Count > 0, $" Drop: {string.Join(", ", drop)}");
        }

        Section("SysCtls:", Labels.Sorted(Container.Sysctls).Select(item => $" {item.Key}: {item.Value}"));

        var ulimits = (Container.Ulimits ?? []).OrderBy(item => item.Name, StringComparer.Ordinal);
        Section("Ulimits:", ulimits.Select(item => $" {item.Name}: {item.Soft}:{item.Hard}"));

        LineIf(Container.Mounts?.Count > 0, "Mounts:");
        foreach (var mount in Container.Mounts ?? [])
        {
            Line($" Target:\t{mount.Target}\n  Source:\t{mount.Source}\n  ReadOnly:\t{Word(mount.ReadOnly)}\n  Type:\t\t{mount.Type}");
        }
    }

    private void Words(string title, IList<string> words) => LineIf(words.Count > 0, $"{title}{string.Join(' ', words)} ");

    private void WriteFiles(string kind, IEnumerable<(string? Target, string Source)>? files)
    {
        LineIf(files?.Any() == true, $"{kind}:");
        foreach (var (target, source) in files ?? [])
        {
            Line($" Target:\t{target}\n  Source:\t{source}");
        }
    }

    private void WriteLogDriver()
    {
        if (_service.Template.LogDriver is not { } driver)
        {
            return;
        }

        Line($"Log Driver:\n Name:\t\t{driver.Name}");
        Section(" LogOpts:", Labels.Sorted(driver.Options).Select(option => $"  {option.Key}:       {option.Value}"));
        Line("");
    }

    private void WriteResources()
    {
        if (_service.Template.Resources is { } resources)
        {
            var (reserved, limits) = (resources.Reservations ?? new(), resources.Limits ?? new());
            Line("Resources:");
            WriteAmounts("Reservations", reserved.NanoCPUs ?? 0, reserved.MemoryBytes ?? 0, pids: 0);
            WriteAmounts("Limits", limits.NanoCPUs ?? 0, limits.MemoryBytes ?? 0, limits.Pids ?? 0);
        }
    }

    private void WriteAmounts(string title, long cpus, long memory, long pids)
    {
        LineIf(cpus != 0 || memory != 0 || pids != 0, $" {title}:");
        LineIf(cpus != 0, $"  CPU:\t\t{GoText.Float(cpus / 1e9)}");
        LineIf(memory != 0, $"  Memory:\t{Humanize.BinarySize(memory)}");
        LineIf(pids != 0, $"  PIDs:\t\t{pids}");
    }

    private void WritePorts()
    {
        var ports = _service.Ports;
        LineIf(ports.Count > 0, "Ports:");
        for (var i = 0; i < ports.Count; i++)
        {
            var port = ports[i];
            Line($" PublishedPort = {port.Published}\n  Protocol = {port.Protocol}\n  TargetPort = {port.Target}");
            Line($"  PublishMode = {port.PublishMode}{(i == ports.Count - 1 ? " " : "")}");
        }
    }

    private void WriteHealthcheck()
    {
        if (Container.Healthcheck is not { } check)
        {
            return;
        }

        Line($" Healthcheck:\n  Interval = {Duration(check.Interval)}\n  Retries = {check.Retries ?? 0}");
        Line($"  StartPeriod =\t{Duration(check.StartPeriod)}\n  Timeout =\t{Duration(check.Timeout)}");
        var tests = check.Test ?? [];
        LineIf(tests.Count > 0, "  Tests:");
        for (var i = 0; i < tests.Count; i++)
        {
            Line($"\t Test = {tests[i]}{(i == tests.Count - 1 ? " " : "")}");
        }
    }
}
