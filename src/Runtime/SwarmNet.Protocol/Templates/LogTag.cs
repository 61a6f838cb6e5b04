using System.Text;

namespace SwarmNet.Protocol.Templates;

/// <summary>The log option <c>tag</c>: <c>.ID .FullID .Name .ImageID .ImageFullID .ImageName .Command .DaemonName</c> of a container.</summary>
/// <param name="Id">The container's id.</param>
/// <param name="Name">Its name, without a slash.</param>
/// <param name="ImageId">Its image's id, <c>sha256:…</c>.</param>
/// <param name="ImageName">The image as it was asked for.</param>
/// <param name="Command">Program and arguments.</param>
public sealed record LogTag(string Id, string Name, string ImageId, string ImageName, string Command)
{
    private const int ShortLength = 12;
    private const long MaxSteps = 10_000;
    private const long MaxCharacters = 64 << 10;

    private static readonly Dictionary<string, TemplateFunction> _functions = [];

    /// <summary>Refuses what is no template, or asks for what a container does not have.</summary>
    /// <exception cref="TemplateException">Go's message for what is wrong.</exception>
    public static void Check(string template) => new LogTag(new string('0', 64), "name", "sha256:" + new string('0', 64), "image", "command").Expand(template);

    /// <summary>The tag.</summary>
    /// <exception cref="TemplateException">Go's message for what is wrong.</exception>
    public string Expand(string template)
    {
        var container = new TemplateStruct("*loggerutils.Info")
        {
            ["ID"] = Short(Id),
            ["FullID"] = Id,
            ["Name"] = Name,
            ["ImageID"] = Short(ImageId[(ImageId.IndexOf(':', StringComparison.Ordinal) + 1)..]),
            ["ImageFullID"] = ImageId,
            ["ImageName"] = ImageName,
            ["Command"] = Command,
            ["DaemonName"] = "docker",
        };
        var output = new StringBuilder();
        Template.Parse(template, _functions, new TemplateBudget(MaxSteps, MaxCharacters), "log-tag").Execute(container, output);
        return output.ToString();
    }

    private static string Short(string id) => id.Length > ShortLength ? id[..ShortLength] : id;
}
