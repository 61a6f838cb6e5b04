using System.Globalization;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Networks;

namespace SwarmNet.EngineApi.Events;

/// <summary>Events of this host that only the routes know of, such as those of execs.</summary>
internal sealed class LocalEvents(EventLog log, TimeProvider time)
{
    public void Container(string action, ContainerRecord container, params ReadOnlySpan<(string, string)> details) =>
        log.Add(EngineEvent.Of(new ContainerEvent(action, container), time.GetUtcNow()).With(details));

    public void Network(string action, LocalNetwork network) =>
        log.Add(EngineEvent.Local("network", action, network.Id, time.GetUtcNow()).With(("name", network.Name), ("type", network.Driver)));

    public void Volumes(bool isMount, ContainerRecord container) =>
        EngineEvent.OfVolumes(isMount, container, time.GetUtcNow()).ToList().ForEach(log.Add);

    public void Pruned(string type, long bytes) =>
        log.Add(EngineEvent.Local(type, "prune", "", time.GetUtcNow()).With(("reclaimed", bytes.ToString(CultureInfo.InvariantCulture))));

    /// <summary>Reports the endpoints that one state of a running container has and another has not.</summary>
    public void Endpoints(string action, ContainerRecord with, ContainerRecord without)
    {
        foreach (var end in with.IsRunning ? with.Endpoints.ExceptBy(without.Endpoints.Select(e => e.NetworkId), e => e.NetworkId) : [])
        {
            log.Add(EngineEvent.OfEndpoint(action, with, end, time.GetUtcNow()));
        }
    }
}
