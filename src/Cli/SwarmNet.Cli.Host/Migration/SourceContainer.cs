using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Migration;

/// <summary>What Docker knows of a standalone container that could be carried.</summary>
/// <param name="Inspected">The answer of <c>inspect</c>.</param>
/// <param name="Stored">Its <c>config.v2.json</c>. Only that tells the addresses that were chosen from those that were assigned.</param>
/// <param name="Image">Its image; null if Docker has lost it.</param>
/// <param name="IsImageNamed">Whether the reference with which it was created still leads to that image.</param>
/// <param name="Written">Some of the <see cref="WrittenFiles"/>.</param>
internal sealed record SourceContainer(
    ContainerDetails Inspected, Json Stored, ImageDetails? Image, bool IsImageNamed, List<string> Written);
