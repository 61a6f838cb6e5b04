using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary>Finds names for the IDs in task lists and logs, asking the engine once for each (Docker's idresolver).</summary>
internal sealed class Names
{
    private readonly EngineClient _client;
    private readonly bool _resolve;
    private readonly Dictionary<string, string> _known = new(StringComparer.Ordinal);

    public Names(EngineClient client, bool resolve)
    {
        _client = client;
        _resolve = resolve;
    }

    public string Node(string id) =>
        Resolve<EngineNode>(id, $"/nodes/{id}", node => node.Spec?.Name?.OrNull() ?? node.Hostname.OrNull() ?? id);

    public string Service(string id) => Resolve<EngineService>(id, $"/services/{id}?insertDefaults=false", service => service.Name);

    /// <summary>The network's name, or its ID when it is gone.</summary>
    public string Network(string id) => Resolve<NetworkResponse>(id, $"/networks/{id}", network => network.Name);

    /// <summary>The task's slot; 0 for tasks of global services and tasks that are gone.</summary>
    public long TaskSlot(string id)
    {
        try
        {
            return _client.Get<TaskResponse>($"/tasks/{id}").SlotNumber;
        }
        catch (EngineException)
        {
            return 0;
        }
    }

    /// <summary>Drops the names that it has found.</summary>
    public void Forget() => _known.Clear();

    private string Resolve<T>(string id, string path, Func<T, string> name)
    {
        if (!_resolve || id.Length == 0)
        {
            return id;
        }

        if (!_known.TryGetValue(id, out var known))
        {
            try
            {
                known = name(_client.Get<T>(path));
            }
            catch (EngineException)
            {
                // Gone, or this node may not tell: the ID says as much.
                known = id;
            }

            _known[id] = known;
        }

        return known;
    }
}
