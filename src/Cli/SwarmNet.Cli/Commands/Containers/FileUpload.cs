using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary>Content for a secret or config: its first, or a new version that keeps labels and templating.</summary>
/// <param name="Kind"><c>secret</c> or <c>config</c>.</param>
/// <param name="Name">Its name.</param>
/// <param name="Existing">What has the name now; null for nothing.</param>
/// <param name="Data">The content.</param>
internal sealed record FileUpload(string Kind, string Name, EngineSecret? Existing, byte[] Data)
{
    public JsonObject Spec()
    {
        var spec = Existing?.Answer.RawSpec() ?? new JsonObject { [nameof(Name)] = Name };
        spec[nameof(Data)] = Convert.ToBase64String(Data);
        return spec;
    }

    /// <summary>Stores it. Returns the ID that has the content, and the names of its users that move to it: all but the kept.</summary>
    public (string Id, List<string> Moves) Send(EngineClient client, params IEnumerable<string> keptServiceIds)
    {
        var keep = string.Concat(keptServiceIds.Select(id => $"keep={id}&"));
        var action = Existing is null ? "create" : $"{Existing.ID}/update?{keep}version={Existing.Version.Index ?? 0}";
        var stored = client.Post($"/{Kind}s/{action}", Spec()).ReadOrNull<Stored>();
        return (stored?.ID ?? Existing?.ID ?? "", stored?.Moves ?? []);
    }

    internal sealed record Stored(string ID, List<string> Moves);
}
