using System.Globalization;
using System.Text.RegularExpressions;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>
/// Under Compose, Traefik takes a container's lowest exposed port unless a label names one. A swarm does not tell it those, so this writes
/// the label.
/// </summary>
internal static partial class TraefikPorts
{
    public static void Label(ProjectDraft draft, ProjectModel model)
    {
        foreach (var (name, declared) in model.Services)
        {
            if (draft.Stack.Services.FirstOrDefault(one => one.Name == ProxyGroup.NameInSwarm(draft.Stack, name)) is not { } service)
            {
                continue;
            }

            foreach (var label in Missing(service, $"{name}_{draft.Stack.Name}"))
            {
                if (PortOf(draft, service, declared.Expose, label) is { } port)
                {
                    SpecParts.ContainerOf(service).Labels![label] = port;
                }
                else
                {
                    draft.Note($"warning: no exposed port of {service.Name} is known, and Traefik needs one: add the label {label}");
                }
            }
        }
    }

    /// <summary>The port labels that a service lacks.</summary>
    /// <param name="service">The service.</param>
    /// <param name="defaultName">What Traefik would derive the name of its own service from.</param>
    public static List<string> Missing(ServiceSpec service, string defaultName)
    {
        var own = SpecParts.ContainerOf(service).Labels!;
        if (own.TryGetValue("traefik.enable", out var enabled) && BooleanText.Parse(enabled) == false)
        {
            return [];
        }

        List<string> missing = [];
        foreach (var protocol in (string[])["http", "tcp", "udp"])
        {
            var prefix = $"traefik.{protocol}.services.";
            var stated = Below(own.Keys.Concat(service.Labels!.Keys), prefix).ToList();
            var names = Below(own.Keys, prefix).Select(rest => rest.Split('.')[0]).Distinct().ToList();
            if (stated.Count == 0 && Below(own.Keys, $"traefik.{protocol}.").Any())
            {
                names.Add(Separators().Replace(defaultName, "-").Trim('-'));
            }

            missing.AddRange(names.Where(name => !Below(stated, name + ".").Any(NamesServer))
                .Select(name => $"{prefix}{name}.loadbalancer.server.port"));
        }

        return missing;
    }

    private static bool NamesServer(string option) => option.ToLowerInvariant() is "loadbalancer.server.port" or "loadbalancer.server.url";

    private static IEnumerable<string> Below(IEnumerable<string> labels, string prefix) =>
        labels.Where(label => label.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)).Select(label => label[prefix.Length..]);

    private static string? PortOf(ProjectDraft draft, ServiceSpec service, List<string> exposed, string label)
    {
        var ports = exposed.Concat((service.EndpointSpec?.Ports ?? []).Select(port => $"{port.TargetPort}"));
        try
        {
            return Lowest(ports.Concat(ImageDeclarations.Ports(draft).Of(service)));
        }
        catch (EngineException)
        {
            // A registry that does not answer must not take a running site's route away.
            var deployed = draft.Running.GetValueOrDefault(service.Name!)?.TaskTemplate?.ContainerSpec?.Labels;
            return deployed?.TryGetValue(label, out var port) == true ? port : Lowest(ports);
        }
    }

    private static string? Lowest(IEnumerable<string> ports) => ports
        .Min(port => ushort.TryParse(port.Split('/', '-')[0], CultureInfo.InvariantCulture, out var number) ? number : (int?)null)
        ?.ToString(CultureInfo.InvariantCulture);

    [GeneratedRegex("[^a-zA-Z0-9]+")]
    private static partial Regex Separators();
}
