using SwarmNet.Protocol;
using SwarmNet.Protocol.Templates;

namespace SwarmNet.Engine.Containers.Receivers;

/// <summary>The container that a receiver of its output is told of.</summary>
/// <param name="Id">The container's id.</param>
/// <param name="Name">Its name, without a slash.</param>
/// <param name="ImageId">Its image's id.</param>
/// <param name="ImageName">The image as it was asked for.</param>
/// <param name="Command">Program and arguments.</param>
/// <param name="Created">When it was made.</param>
/// <param name="Host">This host's name.</param>
/// <param name="Tag">What the option <c>tag</c> makes of it.</param>
/// <param name="Attributes">The labels and variables that its options name.</param>
internal sealed record LogSource(
    string Id, string Name, string ImageId, string ImageName, string Command, DateTimeOffset Created, string Host, string Tag, IReadOnlyDictionary<string, string> Attributes)
{
    private const string DefaultTag = "{{.ID}}";

    public string ShortId => Id[..12];

    public static LogSource Of(ContainerRecord container, LogDriverOptions options, string host) => new(
        container.Id,
        container.Name,
        container.ImageId,
        container.Image,
        CommandOf(container),
        container.Created,
        host,
        TagOf(container, options.Tag ?? DefaultTag),
        options.Attributes(container.Labels, container.Environment));

    /// <summary>What is shown with each line: as Docker does, the tag only where there is an option for it.</summary>
    public static IReadOnlyDictionary<string, string> AttributesOf(ContainerRecord container)
    {
        var options = LogDriverOptions.Parse(container.Config.LogDriver);
        var attributes = options.Attributes(container.Labels, container.Environment);
        return options.Tag is null ? attributes : new Dictionary<string, string>(attributes, StringComparer.Ordinal) { ["tag"] = TagOf(container, options.Tag) };
    }

    private static string TagOf(ContainerRecord container, string template) =>
        new LogTag(container.Id, container.Name, container.ImageId, container.Image, CommandOf(container)).Expand(template);

    private static string CommandOf(ContainerRecord container) => string.Join(' ', container.Command);
}
