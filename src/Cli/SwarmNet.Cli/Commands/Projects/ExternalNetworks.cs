using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Finds an external network that a plain <c>network create</c> has made, which services cannot join.</summary>
internal static class ExternalNetworks
{
    public static void Check(StackSpec stack, Func<List<NetworkResponse>> listNetworks)
    {
        var external = stack.Services.SelectMany(service => service.TaskTemplate!.Networks ?? []).Select(network => network.Target!)
            .Except([.. stack.Networks.Select(network => network.Name!), "host", "bridge", "none"]).ToList();
        if (external.Count == 0)
        {
            return;
        }

        var scopes = listNetworks().ToLookup(network => network.Name, network => network.Scope);
        if (external.Find(one => scopes.Contains(one) && !scopes[one].Contains("swarm")) is { } name)
        {
            throw new CliException($"the external network {name} is local to one host, so services cannot join it\n"
                + "Nothing was deployed. Disconnect its containers, and replace it with an overlay, which they can join too:\n"
                + $"  swarm network rm {name}\n  swarm network create --driver overlay --attachable {name}");
        }
    }
}
