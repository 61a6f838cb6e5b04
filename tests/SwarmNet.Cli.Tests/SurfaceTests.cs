using System.Text.RegularExpressions;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Lab;
using SwarmNet.Daemon;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Tests;

/// <summary>No command, flag, daemon setting, label or metric of a release goes away.</summary>
public sealed class SurfaceTests
{
    [Test]
    public async Task Commands_and_flags_are_kept() =>
        RecordedSurface.AssertKept("commands", [.. Describe("swarm", HostCli.Root), .. await DescribeLabAsync()]);

    [Test]
    public void Daemon_settings_are_kept() => RecordedSurface.AssertKept("settings", DaemonSetting.All.Select(setting => setting.Key));

    [Test]
    public void Labels_are_kept() => RecordedSurface.AssertKept("labels", KnownLabels.All.Select(label => label.Name));

    /// <summary>A whole-swarm test compares <c>packaging/metrics.txt</c> with what a daemon exports.</summary>
    [Test]
    public void Metrics_and_their_labels_are_kept() => RecordedSurface.AssertKept(
        "metrics",
        File.ReadLines(Path.Combine(RecordedSurface.Repository, "packaging", "metrics.txt"))
            .Where(line => line is not ("" or ['#' or '[', ..]))
            .Select(line => line.Split('|', StringSplitOptions.TrimEntries))
            .SelectMany(columns => columns[2].Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(label => $"{columns[0]} label {label.TrimStart('*')}")
                .Append($"{columns[0]} {columns[1].TrimEnd('?')}")));

    private static IEnumerable<string> Describe(string path, Command command) =>
    [
        path,
        .. command.DeclareFlags().All.Select(flag => $"{path} --{flag.Name}"),
        .. command.DeclareFlags().All.Where(flag => flag.Shorthand.Length > 0).Select(flag => $"{path} -{flag.Shorthand}"),
        .. command.Commands.SelectMany(child => child.Aliases).Select(alias => $"{path} {alias}"),
        .. command.Commands.SelectMany(child => Describe($"{path} {child.Name}", child)),
    ];

    /// <summary>The lab parses its own arguments, so its help is the only list of them.</summary>
    private static async Task<IEnumerable<string>> DescribeLabAsync()
    {
        using var help = new StringWriter();
        await LabCommand.RunAsync(["--help"], help, TextWriter.Null);
        return Regex.Matches(help.ToString(), @"^  ([a-z]+)  +(.*(?:\n    .*)*)", RegexOptions.Multiline).SelectMany(command =>
            Regex.Matches(command.Groups[2].Value, @"(?<![\w-])--?[a-z][a-z-]*")
                .Select(flag => $"swarm lab {command.Groups[1]} {flag}")
                .Append($"swarm lab {command.Groups[1]}"));
    }
}
