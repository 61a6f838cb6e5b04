using System.Globalization;
using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Features;
using SwarmNet.Cli.Formatting;

namespace SwarmNet.Cli.Commands;

/// <summary><c>node inspect --pretty</c>.</summary>
internal static class NodePretty
{
    public static void Write(TextWriter output, EngineNode node)
    {
        WriteLine(output, $"ID:\t\t\t{node.ID}");
        if (node.Spec?.Name is { Length: > 0 } name)
        {
            WriteLine(output, $"Name:\t\t\t{name}");
        }

        WriteLabels(output, "Labels:", node.Labels);
        WriteLine(output, $"Hostname:              \t{node.Hostname}");
        WriteLine(output, $"Joined at:             \t{PrettyTime.Format(node.CreatedAt)}");
        output.WriteLine("Status:");
        WriteLine(output, $" State:\t\t\t{GoText.Pretty(node.State)}");
        if (node.Status?.Message is { Length: > 0 } message)
        {
            WriteLine(output, $" Message:              \t{message}");
        }

        WriteLine(output, $" Availability:         \t{GoText.Pretty(node.Availability)}");
        if (node.Address is { Length: > 0 } address)
        {
            WriteLine(output, $" Address:\t\t{address}");
        }

        if (node.IsManager)
        {
            output.WriteLine("Manager Status:");
            WriteLine(output, $" Address:\t\t{node.ManagerAddress}");
            WriteLine(output, $" Raft Status:\t\t{GoText.Pretty(node.Reachability)}");
            WriteLine(output, $" Leader:\t\t{(node.IsLeader ? "Yes" : "No")}");
        }

        WriteWireGuard(output, node.WireGuard);
        WriteDescription(output, node.Description ?? new());
    }

    /// <summary>The node has chosen most of these values, so none may start a line of its own.</summary>
    private static void WriteLine(TextWriter output, FormattableString line)
    {
        var values = Array.ConvertAll(line.GetArguments(), value => (object)PrintableWriter.Cell($"{value}"));
        output.WriteLine(string.Format(CultureInfo.InvariantCulture, line.Format, values));
    }

    private static void WriteWireGuard(TextWriter output, EngineNode.Tunnels? wireGuard)
    {
        if (wireGuard is null)
        {
            return;
        }

        var role = wireGuard.BehindNAT ? " (behind NAT)" : wireGuard.Relay ? " (relay)" : "";
        output.WriteLine("WireGuard:");
        WriteLine(output, $" Public Key:\t\t{wireGuard.PublicKey}");
        WriteLine(output, $" Address:\t\t{wireGuard.Addr}{role}");
        output.WriteLine($" Paths:{(wireGuard.Error is { Length: > 0 } error ? $"\t\t\tunknown: {error}" : "")}");
        wireGuard.Paths.ForEach(path => WriteLine(output, $" - {WireGuardText.Line(path)}"));
    }

    private static void WriteDescription(TextWriter output, NodeDescription description)
    {
        output.WriteLine("Platform:");
        WriteLine(output, $" Operating System:\t{description.Platform?.OS}");
        WriteLine(output, $" Architecture:\t\t{description.Platform?.Architecture}");
        output.WriteLine("Resources:");
        WriteLine(output, $" CPUs:\t\t\t{(description.Resources?.NanoCPUs ?? 0) / 1_000_000_000}");
        WriteLine(output, $" Memory:\t\t{Humanize.BinarySize(description.Resources?.MemoryBytes ?? 0)}");
        var plugins = (description.Engine?.Plugins ?? []).GroupBy(plugin => plugin.Type)
            .OrderBy(group => group.Key, StringComparer.Ordinal).ToList();
        if (plugins.Count > 0)
        {
            output.WriteLine("Plugins:");
            foreach (var group in plugins)
            {
                WriteLine(output, $" {group.Key}:\t\t{string.Join(", ", group.Select(plugin => plugin.Name))}");
            }
        }

        WriteLine(output, $"Engine Version:\t\t{description.Engine?.EngineVersion}");
        WriteLabels(output, "Engine Labels:", description.Engine?.Labels);
        if (description.TLSInfo is { } tls)
        {
            output.WriteLine("TLS Info:");
            output.WriteLine($" TrustRoot:\n{tls.TrustRoot}");
            WriteLine(output, $" Issuer Subject:\t{Convert.ToBase64String(tls.CertIssuerSubject ?? [])}");
            WriteLine(output, $" Issuer Public Key:\t{Convert.ToBase64String(tls.CertIssuerPublicKey ?? [])}");
        }
    }

    private static void WriteLabels(TextWriter output, string title, IDictionary<string, string>? labels)
    {
        var pairs = Labels.Sorted(labels);
        if (pairs.Count == 0)
        {
            return;
        }

        output.WriteLine(title);
        foreach (var label in pairs)
        {
            WriteLine(output, $" - {label.Key}{(label.Value is { Length: > 0 } value ? "=" + value : "")}");
        }
    }
}
