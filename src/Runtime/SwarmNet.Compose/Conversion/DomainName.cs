using Docker.DotNet.Models;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Compose.Conversion;

/// <summary>Turns <c>domainname</c> into a label. Docker's services have no such field, so only <c>swarm up</c> reads the key.</summary>
internal static class DomainName
{
    public static void Apply(Option service, StackConverter stack, ContainerSpec container)
    {
        if (!stack.Sources.Options.HasComposeMeaning || service["domainname"] is not { Text: { Length: > 0 } domain } option)
        {
            return;
        }

        if (KnownLabels.DomainName.Accepts(domain))
        {
            container.Labels![KnownLabels.DomainName.Name] = domain;
        }
        else
        {
            stack.Ignore(option, $"expected {KnownLabels.DomainName.Expected}");
        }
    }
}
