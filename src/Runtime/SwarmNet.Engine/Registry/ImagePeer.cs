namespace SwarmNet.Engine.Registry;

/// <summary>Another host, as the source of one image.</summary>
/// <param name="IsTrusted">Whether its word counts for what a tag stands for, and for how large a layer is.</param>
/// <param name="Read">The bytes of a part, as <see cref="ImageExchange.Open"/> gives them there. It has to bound the time that they take.</param>
public sealed record ImagePeer(bool IsTrusted, Func<string, CancellationToken, IAsyncEnumerable<ReadOnlyMemory<byte>>> Read);
