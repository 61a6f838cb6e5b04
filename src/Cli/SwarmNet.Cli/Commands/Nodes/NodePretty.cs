using System.Globalization;
using System.Text.Json;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Features;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary><c>node inspect --pretty</c>.</summary>
internal static class NodePretty
{
    public static void Write(TextWriter output, Json node)
    {
        WriteLine(output, $"ID:\t\t\t{node.Text("ID")}");
        if (node.Text("Spec", "Name") is { Length: > 0 } name)
        {
            WriteLine(output, $"Name:\t\t\t{name}");
        }

        WriteLabels(output, "Labels:", node.At("Spec", "Labels"));
        WriteLine(output, $"Hostname:              \t{node.Text("Description", "Hostname")}");
        WriteLine(output, $"Joined at:             \t{PrettyTime.Format(node.Text("CreatedAt"))}");
        output.WriteLine("Status:");
        WriteLine(output, $" State:\t\t\t{GoText.Pretty(node.Text("Status", "State"))}");
        if (node.Text("Status", "Message") is { Length: > 0 } message)
        {
            WriteLine(output, $" Message:              \t{message}");
        }

        WriteLine(output, $" Availability:         \t{GoText.Pretty(node.Text("Spec", "Availability"))}");
        if (node.Text("Status", "Addr") is { Length: > 0 } address)
        {
            WriteLine(output, $" Address:\t\t{address}");
        }

        var manager = node.At("ManagerStatus");
        if (manager.Exists)
        {
            output.WriteLine("Manager Status:");
            WriteLine(output, $" Address:\t\t{manager.Text("Addr")}");
            WriteLine(output, $" Raft Status:\t\t{GoText.Pretty(manager.Text("Reachability"))}");
            WriteLine(output, $" Leader:\t\t{(manager.IsTrue("Leader") ? "Yes" : "No")}");
        }

        WriteWireGuard(output, node.At("WireGuard"));
        WriteDescription(output, node.At("Description"));
    }

    /// <summary>The node has chosen most of these values, so none may start a line of its own.</summary>
    private static void WriteLine(TextWriter output, FormattableString line)
    {
        var values = Array.ConvertAll(line.GetArguments(), value => (object)PrintableWriter.Cell($"{value}"));
        output.WriteLine(string.Format(CultureInfo.InvariantCulture, line.Format, values));
    }

    private static void WriteWireGuard(TextWriter output, Json wireGuard)
    {
        if (!wireGuard.Exists)
        {
            return;
        }

        var role = wireGuard.IsTrue("BehindNAT") ? " (behind NAT)" : wireGuard.IsTrue("Relay") ? " (relay)" : "";
        output.WriteLine("WireGuard:");
        WriteLine(output, $" Public Key:\t\t{wireGuard.Text("PublicKey")}");
        WriteLine(output, $" Address:\t\t{wireGuard.Text("Addr")}{role}");
        output.WriteLine($" Paths:{(wireGuard.Text("Error") is { Length: > 0 } error ? $"\t\t\tunknown: {error}" : "")}");
        wireGuard.Items("Paths").ForEach(path => WriteLine(output, $" - {WireGuardText.Line(path)}"));
    }

    private static void WriteDescription(TextWriter output, Json description)
    {
        output.WriteLine("Platform:");
        WriteLine(output, $" Operating System:\t{description.Text("Platform", "OS")}");
        WriteLine(output, $" Architecture:\t\t{description.Text("Platform", "Architecture")}");
        output.WriteLine("Resources:");
        WriteLine(output, $" CPUs:\t\t\t{description.Number("Resources", "NanoCPUs") / 1_000_000_000}");
        WriteLine(output, $" Memory:\t\t{Humanize.BinarySize(description.Number("Resources", "MemoryBytes"))}");
        var plugins = description.Items("Engine", "Plugins").GroupBy(plugin => plugin.Text("Type")).OrderBy(group => group.Key, StringComparer.Ordinal).ToList();
        if (plugins.Count > 0)
        {
            output.WriteLine("Plugins:");
            foreach (var group in plugins)
            {
                WriteLine(output, $" {group.Key}:\t\t{string.Join(", ", group.Select(plugin => plugin.Text("Name")))}");
            }
        }

        WriteLine(output, $"Engine Version:\t\t{description.Text("Engine", "EngineVersion")}");
        WriteLabels(output, "Engine Labels:", description.At("Engine", "Labels"));
        var tls = description.At("TLSInfo");
        if (tls.Exists)
        {
            output.WriteLine("TLS Info:");
            output.WriteLine($" TrustRoot:\n{tls.Text("TrustRoot")}");
            WriteLine(output, $" Issuer Subject:\t{tls.Text("CertIssuerSubject")}");
            WriteLine(output, $" Issuer Public Key:\t{tls.Text("CertIssuerPublicKey")}");
        }
    }

    private static void WriteLabels(TextWriter output, string title, Json labels)
    {
        var pairs = labels.Properties().OrderBy(label => label.Name, StringComparer.Ordinal).ToList();
        if (pairs.Count == 0)
        {
            return;
        }

        output.WriteLine(title);
        foreach (var label in pairs)
        {
            WriteLine(output, $" - {label.Name}{(label.Value.Text() is { Length: > 0 } value ? "=" + value : "")}");
        }
    }
}
