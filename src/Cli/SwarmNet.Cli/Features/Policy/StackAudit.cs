using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Specs;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Features.Policy;

/// <summary>
/// <c>swarm stack audit</c>: gives each service the empty lists that it lacks, in audit mode, so that all its traffic is counted.
/// </summary>
internal static class StackAudit
{
    public static int Run(Invocation invocation)
    {
        var (client, stack) = (invocation.Context.Client, StackLabel.Checked(invocation.Args[0]));
        var networks = client.GetAll<NetworkResponse>("/networks");
        var services = client.Get(new Filters().InStack(stack).AppendTo("/services")).Items()
            .Select(service => new StackService(service, networks)).OrderBy(service => service.Name, StringComparer.Ordinal).ToList();
        var audited = 0;
        foreach (var service in services)
        {
            if (Obstacle(service) is { } obstacle)
            {
                invocation.Error.WriteLine($"warning: {service.Name} is not audited: {obstacle}");
                continue;
            }

            var record = service.Record;
            var missing = StackService.Lists.Where(list => service[list] is null).ToList();
            if (missing.Count > 0)
            {
                missing.ForEach(record.SetFromAudit);
                var spec = SpecEdit.Change(service.Stored.RawSpec(), EngineJson.Default.ServiceSpec, spec =>
                {
                    missing.ForEach(list => spec.Labels![list.Name] = "none");
                    spec.Labels![KnownLabels.PolicyMode.Name] = "audit";
                    spec.Labels[KnownLabels.StackProtections.Name] = record.ToString();
                });
                client.Post($"/services/{service.Id}/update?registryAuthFrom=spec&version={service.Service.VersionIndex}", spec);
            }

            invocation.Out.WriteLine($"Auditing service {service.Name}");
            audited++;
        }

        return audited > 0
            ? 0
            : throw new CliException(services.Count == 0 ? $"nothing found in stack: {stack}" : "no service can be audited");
    }

    /// <summary>Null if audit mode would change nothing but the counts.</summary>
    private static string? Obstacle(StackService service) =>
        service.Networks.Exists(network => network.Driver != "overlay") ? "a policy holds only on overlay networks"
        : service.IsJob && !service.IsScheduled && StackService.Lists.Any(list => service[list] is null)
            ? "an update would run this job again"
        : !service.IsAudit && (StackService.Lists.Any(list => service[list] is not null)
            || service.Networks.Exists(network => StackService.IsolationOf(network) == "deny"))
            ? $"that would lift its policy; to accept this, run \"swarm service update --policy-mode audit {service.Name}\" first"
            : null;
}
