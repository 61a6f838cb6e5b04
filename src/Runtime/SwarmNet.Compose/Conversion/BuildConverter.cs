using System.Text.Json.Nodes;
using SwarmNet.Grammar;

namespace SwarmNet.Compose.Conversion;

/// <summary>Collects the builds of a stack. It asks only for what a builder gets, so that the rest is reported.</summary>
internal sealed class BuildConverter(string stackName, Option project, Func<Option, byte[]> readSecret)
{
    private readonly OrderedDictionary<string, (StackBuild Build, Option Service)> _builds = [];

    public IReadOnlyList<StackBuild> Builds => [.. _builds.Values.Select(one => one.Build)];

    /// <summary>Notes a service's build, and returns the name of its image; null if it has no build.</summary>
    public string? Add(Option service)
    {
        if (service.Node?["build"] is null)
        {
            return null;
        }

        var image = ImageOf(service);
        if (!ImageParts.TryParse(image, out var parts, out _) || parts.Digest is not null)
        {
            throw service["build"].Error($"the result cannot be named \"{image}\": set \"image\" to a lowercase NAME[:TAG]");
        }

        var (build, key) = (Convert(service, image), $"{parts.FamiliarName}:{parts.Tag ?? "latest"}");
        if (_builds.TryAdd(key, (build, service)))
        {
            // A base image is built even if its service is not selected.
            foreach (var context in service["build"]["additional_contexts"].Entries)
            {
                if (context.Text!.Split(':', 2) is ["service", var name])
                {
                    Add(project["services"][name]);
                }
            }
        }
        else if (_builds[key] is var (first, other) && !AreSame(first, build))
        {
            throw service["build"].Error($"{other.Path} builds {image} differently: give each service an \"image\" of its own");
        }

        return image;
    }

    /// <summary>Whether only builds use a secret. The swarm then does not store it.</summary>
    public bool IsOnlyForBuilds(Option secret)
    {
        var services = project["services"].Entries.Select(service => service.Node).ToList();
        return services.Exists(service => Uses(service?["build"])) && !services.Exists(Uses);

        bool Uses(Yaml.Node? user) => user?["secrets"]?.Items.Any(use => use["source"]?.Text == secret.Key) == true;
    }

    // The first parameter is the name, which may be spelt in two ways.
    private static bool AreSame(StackBuild a, StackBuild b) =>
        (a.Context, a.Dockerfile, a.InlineDockerfile) == (b.Context, b.Dockerfile, b.InlineDockerfile)
        && a.Arguments.SequenceEqual(b.Arguments) && a.Parameters.Skip(1).SequenceEqual(b.Parameters.Skip(1))
        && a.AdditionalContexts.SequenceEqual(b.AdditionalContexts) && a.Secrets.Keys.SequenceEqual(b.Secrets.Keys);

    // Docker Compose gives the same name.
    private string ImageOf(Option service) => service["image"].Text ?? $"{stackName}-{service.Key}".ToLowerInvariant();

    private string AdditionalContext(Option context) => context.Text?.Split(':', 2) switch
    {
        null => throw context.Error("expected a folder, docker-image://NAME or service:NAME"),
        ["service", var name] when project["services"][name].Exists => "docker-image://" + ImageOf(project["services"][name]),
        ["service", var name] => throw context.Error($"the stack has no service \"{name}\""),
        _ => context.Text!,
    };

    private SortedDictionary<string, byte[]> Secrets(Option build)
    {
        var secrets = new SortedDictionary<string, byte[]>(StringComparer.Ordinal);
        foreach (var use in build["secrets"].Items)
        {
            var name = use["source"].Text ?? "";
            var secret = project["secrets"][name];
            secrets[use["target"].Text ?? name] = secret["file"].Exists || secret["environment"].Exists ? readSecret(secret)
                : throw use.Error($"a build needs the content of the secret \"{name}\": define it with \"file\" or \"environment\"");
        }

        return secrets;
    }

    private StackBuild Convert(Option service, string image)
    {
        var build = service["build"];
        var context = build["context"].Text is { } folder && LocalPath.IsAbsolute(folder) ? folder
            : throw build["context"].Error("only a folder can be built: clone the repository, and name its folder");
        if (build["dockerfile"].Exists && build["dockerfile_inline"].Exists)
        {
            throw build.Error("expected either \"dockerfile\" or \"dockerfile_inline\"");
        }

        var platforms = build["platforms"].Texts;
        var platform = service["platform"].Text ?? platforms switch
        {
            null => null,
            [var only] => only,
            _ => throw build["platforms"]
                .Error("a build is for one platform: choose it with the service's \"platform\", or push with buildx"),
        };
        var labels = new JsonObject(build["labels"].Pairs?.Select(label => KeyValuePair.Create(label.Key, (JsonNode?)label.Value)) ?? []);
        var ulimits = new JsonArray([.. build["ulimits"].Entries.Select(limit =>
            new JsonObject { ["Name"] = limit.Key, ["Soft"] = limit["soft"].Number, ["Hard"] = limit["hard"].Number })]);
        (string Name, string? Value)[] parameters =
        [
            .. (build["tags"].Texts ?? []).Prepend(image).Select(tag => ("t", (string?)tag)),
            .. (build["extra_hosts"].Texts ?? []).Select(host => ("extrahosts", (string?)host)),
            ("target", build["target"].Text), ("networkmode", build["network"].Text), ("platform", platform),
            ("nocache", build["no_cache"].IsTrue ? "1" : null), ("pull", build["pull"].IsTrue ? "1" : null),
            ("shmsize", build["shm_size"].Text), ("labels", labels.ToJsonString()), ("ulimits", ulimits.ToJsonString()),
        ];
        return new StackBuild(image, context)
        {
            Dockerfile = build["dockerfile"].Text is { } file ? LocalPath.Full(file, context) : null,
            InlineDockerfile = build["dockerfile_inline"].Text,
            Secrets = Secrets(build),
            AdditionalContexts = new SortedDictionary<string, string>(
                build["additional_contexts"].Entries.ToDictionary(one => one.Key, AdditionalContext), StringComparer.Ordinal),
            Ssh = [.. build["ssh"].Entries.Select(one => one.Text is null ? one.Key : $"{one.Key}={one.Text}")],
            Arguments = [.. build["args"].Entries.Where(one => one.Node?.Text is not null).Select(one => $"{one.Key}={one.Node!.Text}")
                .Order(StringComparer.Ordinal)],
            Parameters = [.. parameters.Where(one => one.Value is not null).Select(one => KeyValuePair.Create(one.Name, one.Value!))],
        };
    }
}
