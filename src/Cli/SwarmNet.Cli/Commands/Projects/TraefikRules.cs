using SwarmNet.Cli.Client;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>The rules by which Traefik sends requests to a stack's services.</summary>
internal static class TraefikRules
{
    public static IEnumerable<string> Of(StackSpec stack) => stack.Services
        .SelectMany(service => service.Labels!.Concat(SpecParts.ContainerOf(service).Labels!))
        .Where(label => IsRule(label.Key)).Select(label => label.Value);

    public static IEnumerable<string> OfDeployed(EngineClient client, string stack) => client.ServicesIn(stack)
        .SelectMany(service => service.Labels.Concat(service.Container.Labels?.AsEnumerable() ?? []))
        .Where(label => IsRule(label.Key)).Select(label => label.Value);

    private static bool IsRule(string label) => label.ToLowerInvariant().Split('.') is ["traefik", "http", "routers", _, "rule"];
}
