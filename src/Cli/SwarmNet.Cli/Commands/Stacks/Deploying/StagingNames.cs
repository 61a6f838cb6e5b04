using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Compose;
using SwarmNet.Features.StackBackups;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>Takes a staging copy's short names, which are its original's too, off the networks that it shares with others.</summary>
internal static class StagingNames
{
    /// <param name="client">Is asked only if the stack has a shared network.</param>
    /// <param name="stack">Its services are changed.</param>
    /// <param name="existing">The swarm's networks.</param>
    public static void Apply(EngineClient client, StackSpec stack, List<NetworkResponse> existing)
    {
        var foreign = existing
            .Where(network => network.Scope == "swarm" && network.Labels.ValueOf(StackLabels.Namespace) != stack.Name);
        var own = stack.Networks.Select(network => network.Name!).Except(foreign.Select(network => network.Name)).ToHashSet();
        var isSharing = stack.Services.SelectMany(EndsOf).Any(end => end.Aliases?.Count > 0 && !own.Contains(end.Target!));
        if (isSharing && OriginalOf(client, stack.Name) is { Length: > 0 } original)
        {
            Withdraw(stack, original, own);
        }
    }

    /// <summary>Pure, but changes the stack's services.</summary>
    public static void Withdraw(StackSpec stack, string original, IReadOnlySet<string> ownNetworks)
    {
        foreach (var service in stack.Services)
        {
            foreach (var end in EndsOf(service).Where(end => end.Aliases is not null && !ownNetworks.Contains(end.Target!)))
            {
                // Without the copy's own answer, a sibling that asks for the short name would reach the original.
                if (stack.Services.FirstOrDefault(other => other != service && MeetsOnlyAt(end, service, other)) is { } sibling)
                {
                    throw new CliException($"{stack.Name} is a staging copy, and {sibling.Name} would reach the service of {original} in "
                        + $"place of {service.Name}, because they meet only on the shared network {end.Target}.\n"
                        + "Nothing was deployed. Add a network of the copy's own to both, such as \"default\".");
                }

                List<string> others = [.. end.Aliases!.Where(alias => ProjectNames.OfService(stack.Name, alias) != service.Name)];
                end.Aliases = others.Count > 0 ? others : null;
            }
        }

        bool MeetsOnlyAt(NetworkAttachmentConfig shared, ServiceSpec one, ServiceSpec other)
        {
            var common = EndsOf(one).Select(end => end.Target!).Intersect(EndsOf(other).Select(end => end.Target!)).ToList();
            return common.Contains(shared.Target!) && !common.Exists(ownNetworks.Contains);
        }
    }

    private static IList<NetworkAttachmentConfig> EndsOf(ServiceSpec service) => service.TaskTemplate?.Networks ?? [];

    private static string OriginalOf(EngineClient client, string stack)
    {
        try
        {
            return client.Call(BackupCalls.CheckCopy, stack, new()).CopyOf ?? "";
        }
        catch (EngineException error) when (error.Status is 403 or 404)
        {
            // A Docker Engine has no staging copies, and a caller who may not ask may not deploy the stack either.
            return "";
        }
    }
}
