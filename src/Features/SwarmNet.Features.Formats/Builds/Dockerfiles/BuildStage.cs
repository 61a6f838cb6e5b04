using SwarmNet.Engine.Images;
using Platform = SwarmNet.Engine.Registry.Platform;

namespace SwarmNet.Features.Builds;

/// <summary>A stage of a build, with all variables expanded. An image that a step reads from is a stage without steps.</summary>
internal sealed class BuildStage
{
    /// <summary>The instruction that starts it; null for an image.</summary>
    public DockerfileInstruction? From { get; set; }

    /// <summary>The stage that it continues; null if it starts from <see cref="Image"/>.</summary>
    public BuildStage? Parent { get; init; }

    /// <summary>The image below it and its parents. Null for <c>scratch</c>, and where only the Dockerfile is examined.</summary>
    public ImageRecord? Image { get; init; }

    public required Platform Platform { get; init; }

    public ImageConfig Config { get; set; } = new();

    public string? Author { get; set; }

    /// <summary>The values of <c>ENV</c> and <c>ARG</c>, each as <c>NAME=value</c>.</summary>
    public IReadOnlyList<string> Variables { get; set; } = [];

    public List<BuildStep> Steps { get; } = [];
}
