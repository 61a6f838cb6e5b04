namespace SwarmNet.Features.ImageRelay;

/// <summary>The image broker of a session's manager.</summary>
/// <param name="Control">Over the session's connection.</param>
/// <param name="Bulk">Over another one, dialled when first needed: heartbeats do not queue behind layers.</param>
internal sealed record ImageBrokerLink(ImageBroker.ImageBrokerClient Control, ImageBroker.ImageBrokerClient Bulk);
