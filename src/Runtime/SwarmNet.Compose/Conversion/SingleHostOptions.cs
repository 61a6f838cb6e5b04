using SwarmNet.Compose.Loading;
using SwarmNet.Compose.Schema;
using SwarmNet.Compose.Yaml;

namespace SwarmNet.Compose.Conversion;

/// <summary>
/// Finds what cannot mean on several hosts what it means under Docker Compose. It is an error where the project would not work or
/// would be less isolated, and otherwise a warning.
/// </summary>
internal sealed class SingleHostOptions(Node model, Sources sources)
{
    private readonly IReadOnlyDictionary<string, Node> _services = (model["services"] ?? Node.Map(model.At)).Entries;

    public void Check()
    {
        foreach (var (name, service) in _services.Where(service => sources.IsSelected(service.Key)))
        {
            CheckNamespaces(name, service);
            CheckNoNetwork(name, service);
            CheckHost(name, service);
            CheckTemplates(name, service);
        }
    }

    private static bool IsShared(Node? mode) => mode?.Text?.Split(':') is ["service" or "container", _, ..];

    private static void CheckNamespaces(string name, Node service)
    {
        if (Array.Find(["pid", "ipc"], key => IsShared(service[key])) is { } key)
        {
            throw Shape.Error(
                service[key]!.KeyAt, $"services.{name}.{key}",
                "a task cannot join another's namespace: run both programs in one container, or let them talk over a network");
        }
    }

    private static void CheckNoNetwork(string name, Node service)
    {
        if (service["network_mode"] is { Text: "none" } mode && service["networks"]?.Entries.Count > 0)
        {
            throw Shape.Error(mode.KeyAt, $"services.{name}.network_mode", "\"none\" contradicts \"networks\": keep one of the two");
        }
    }

    private void CheckTemplates(string name, Node service)
    {
        foreach (var (variable, value) in service["environment"]?.Entries.AsEnumerable() ?? [])
        {
            if (value.Text?.Replace(" ", "", StringComparison.Ordinal).Contains("{{.Task.", StringComparison.Ordinal) == true)
            {
                sources.Warn(value.At, $"services.{name}.environment.{variable} is passed on as it is, as under Compose: "
                    + "to number the replicas, put the template into \"hostname\", and read $HOSTNAME");
            }
        }
    }

    private void CheckHost(string name, Node service)
    {
        if (service["network_mode"] is { Text: "host" } mode)
        {
            sources.Warn(mode.KeyAt, $"services.{name} answers only on the node that runs it: "
                + "choose that with deploy.placement.constraints, or remove network_mode and list its \"ports\"");
        }

        if (service["extra_hosts"]?.Items.FirstOrDefault(host => host.Text!.EndsWith(":host-gateway", StringComparison.Ordinal))
            is { } host)
        {
            sources.Warn(host.At, $"for services.{name}, host-gateway is whichever node runs the task: write the address of the host "
                + "that is meant, or choose the node with deploy.placement.constraints");
        }

        foreach (var link in service["links"]?.Items ?? [])
        {
            if (!_services.ContainsKey(link.Text!.Split(':')[0]))
            {
                throw Shape.Error(
                    link.At, $"services.{name}.links", $"the project has no such service as {link}, or its profile is not active");
            }
        }
    }
}
