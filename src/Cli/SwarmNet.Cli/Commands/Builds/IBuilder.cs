namespace SwarmNet.Cli.Commands;

/// <summary>A way to get a built image onto the node that the command talks to.</summary>
internal interface IBuilder
{
    /// <summary>Builds and tags the image, and returns its ID on that node.</summary>
    string Build(BuildOrder order);

    /// <summary>The inspection of an image that this builder would use as a base; null if it does not have it.</summary>
    ImageDetails? Inspect(string image);
}
