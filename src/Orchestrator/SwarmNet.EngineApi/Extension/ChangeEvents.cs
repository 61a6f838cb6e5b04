using SwarmNet.EngineApi.Events;
using SwarmNet.Manager.Store;

namespace SwarmNet.EngineApi;

/// <summary>The events of one change in the store, which the features edit in the order of their list.</summary>
internal sealed record ChangeEvents(StoreEvent Change, StoreView View, DateTimeOffset Now)
{
    /// <summary>The features' own events, which are logged first.</summary>
    public List<EngineEvent> Added { get; } = [];

    /// <summary>The event about the changed object itself, which starts as Docker's. Null for none.</summary>
    public EngineEvent? Main { get; set; } = SwarmEvents.Of(Change, Now);
}
