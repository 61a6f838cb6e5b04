using System.Collections.Immutable;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Network;

/// <summary>
/// The names of the services on this node's networks, as the manager tells them. Gossip knows only those that have a task: without these, a program that starts before
/// its database would ask the world for <c>db</c>. One writer; any thread reads.
/// </summary>
internal sealed class ServiceNames
{
    private volatile ImmutableDictionary<string, string[]> _networks = ImmutableDictionary<string, string[]>.Empty;
    private volatile ImmutableDictionary<string, NameList> _projects = ImmutableDictionary<string, NameList>.Empty;
    private volatile bool _isTold;

    /// <summary>Each name, also with <c>tasks.</c> before it; null until a manager has spoken. The same object until they change.</summary>
    public string[]? On(string networkId) => !_isTold ? null : _networks.GetValueOrDefault(networkId, []);

    /// <summary>For <see cref="ProjectNames.Update"/>. Read it after <see cref="On"/>, so that it is at least as new.</summary>
    public NameList? OfProjectsOn(string networkId) => _projects.GetValueOrDefault(networkId);

    /// <summary>Takes a message up; the ids of the networks that it concerns, or an empty one for all.</summary>
    public List<string> Apply(AssignmentsMessage message)
    {
        var changed = message.ServiceNames.Keys.Union(message.Type == AssignmentsMessage.Types.Type.Complete ? _networks.Keys : []).ToList();
        _projects = _projects.RemoveRange(changed).SetItems(message.ProjectNames);
        _networks = _networks.RemoveRange(changed).AddRange(message.ServiceNames.Where(network => network.Value.Names.Count > 0)
            .Select(network => KeyValuePair.Create(network.Key, network.Value.Names.SelectMany(name => new[] { name, "tasks." + name }).ToArray())));
        (changed, _isTold) = (_isTold ? changed : [""], true);
        return changed;
    }
}
