using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using SwarmNet.Compose;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Compose mounts the file of a secret or config, so a container sees that file's owner and mode.</summary>
internal static class FileModes
{
    private const int Permissions = 0b111_111_111;

    /// <summary>Changes the stack's references, except those for which the files state <c>uid</c>, <c>gid</c> or <c>mode</c>.</summary>
    /// <param name="model">The project that the stack was made of.</param>
    /// <param name="stack">Its stack.</param>
    public static void Apply(JsonObject model, StackSpec stack)
    {
        foreach (var (name, service) in model["services"]?.AsObject() ?? [])
        {
            var spec = stack.Services.FirstOrDefault(one => one.Name == $"{stack.Name}_{name.Replace('.', '-')}");
            if (spec is null)
            {
                continue;
            }

            var container = ProjectDraft.ContainerOf(spec);
            var secrets = OwnersOf(model["secrets"], service?["secrets"]);
            foreach (var file in (container.Secrets ?? []).Select(secret => secret.File!))
            {
                (file.UID, file.GID, file.Mode) = secrets.GetValueOrDefault(file.Name!, (file.UID, file.GID, file.Mode));
            }

            var configs = OwnersOf(model["configs"], service?["configs"]);
            foreach (var file in (container.Configs ?? []).Select(config => config.File).OfType<ConfigReferenceFileTarget>())
            {
                (file.UID, file.GID, file.Mode) = configs.GetValueOrDefault(file.Name!, (file.UID, file.GID, file.Mode));
            }
        }
    }

    /// <summary>The owner and mode of the file of each use, by the use's target.</summary>
    private static Dictionary<string, (string Uid, string Gid, uint Mode)> OwnersOf(JsonNode? definitions, JsonNode? uses)
    {
        Dictionary<string, (string, string, uint)> owners = [];
        foreach (var use in (uses?.AsArray() ?? []).OfType<JsonObject>().Where(use => (use["uid"] ?? use["gid"] ?? use["mode"]) is null))
        {
            var source = use["source"]!.ToString();
            if (definitions?[source]?["file"]?.ToString() is not { } path || !File.Exists(path))
            {
                continue;
            }

            var target = File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path;
            if (FileNodes.TryGetStatus(target) is { } status && S_ISREG(status.stx_mode))
            {
                owners[use["target"]?.ToString() ?? source] =
                    ($"{status.stx_uid}", $"{status.stx_gid}", (uint)status.stx_mode & Permissions);
            }
        }

        return owners;
    }
}
