using SwarmNet.EngineApi.Access;

namespace SwarmNet.Features.Protections;

/// <summary>Tells when a change lifts a protection that another feature gives.</summary>
internal sealed class ProtectionsFeature : DaemonFeature
{
    public override IEnumerable<string> Warnings(RouteContext api, ApiTopic topic) => topic is ApiTopic.Change { Before: { } before } change
        ? ProtectionWarnings.Of(change.Request, change.Earlier, change.Later, before, change.After)
        : [];

    public override Action<ChangeEvents> EditEvents() =>
        static events => events.Main = ProtectionWarnings.AddTo(events.Main, events.Change, events.View);

    public override IEnumerable<Lift> FindLifts(StoreView view, ServiceSpec was, ServiceSpec now) => Lifts.Of(view, was, now);
}
