using System.Security.Cryptography;
using System.Text.Json.Nodes;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Features.OneOffs;

/// <summary>
/// The job that runs a command with a service's image, environment, secrets, networks and policy, and gets none of its traffic.
/// </summary>
internal static class OneOffSpec
{
    // A service's name has at most 63 characters.
    private const int MaxStemLength = 50;

    private static readonly string[] s_serviceLabels =
        [StackLabels.Namespace, KnownLabels.AcceptFrom.Name, KnownLabels.EgressTo.Name, KnownLabels.EgressLimit.Name,
            KnownLabels.PolicyMode.Name];

    private static readonly string[] s_containerLabels =
        [StackLabels.Namespace, StackLabels.PullPolicy, StackLabels.Privileged, StackLabels.Devices, KnownLabels.LocalImage.Name,
            KnownLabels.ProjectFiles.Name, KnownLabels.NetworkOf.Name, KnownLabels.Eth0.Name, KnownLabels.DomainName.Name];

    /// <param name="service">The service's specification.</param>
    /// <param name="entrypoint">Null for the service's, and empty for none.</param>
    /// <param name="command">Takes the place of the service's arguments.</param>
    /// <param name="volumes">
    /// The named volumes, which are left out: they may be on another node, or have a task that writes to them.
    /// </param>
    public static JsonObject Of(Json service, string? entrypoint, List<string> command, out List<string> volumes)
    {
        var (name, source) = (service.Text("Name"), service.At("TaskTemplate", "ContainerSpec"));
        var task = source.Exists ? service.At("TaskTemplate").ToNode() : throw new CliException($"service {name} runs no container");
        var container = task["ContainerSpec"]!.AsObject();
        if (entrypoint is not null)
        {
            // A service has no empty entrypoint, but one of its own replaces the image's.
            List<string> whole = entrypoint.Length > 0 ? [entrypoint, .. command] : command;
            (container["Command"], command) = (Texts(whole.Count > 0 ? whole : throw new CliException("name a command to run")), []);
        }

        var mounts = source.Items("Mounts").ToLookup(mount => mount.Text("Type") == "volume" && mount.Text("Source").Length > 0);
        volumes = [.. mounts[true].Select(mount => mount.Text("Source"))];
        container["Mounts"] = new JsonArray([.. mounts[false].Select(mount => mount.ToNode())]);
        container["Args"] = Texts(command);
        container["Labels"] = Only(source.At("Labels"), s_containerLabels);
        container["Healthcheck"] = new JsonObject { ["Test"] = Texts(["NONE"]) };

        // With the service's aliases, it would get the service's requests.
        var networks = service.Items("TaskTemplate", "Networks") is { Count: > 0 } own ? own : service.Items("Networks");
        task["Networks"] = new JsonArray([.. networks.Select(network => new JsonObject { ["Target"] = network.Text("Target") })]);
        task["RestartPolicy"] = new JsonObject { ["Condition"] = "none" };
        task["LogDriver"] = new JsonObject { ["Name"] = "json-file", ["Options"] = new JsonObject { ["max-size"] = "1g" } };
        var labels = Only(service.At("Labels"), s_serviceLabels);
        labels[KnownLabels.OneOffOf.Name] = name;
        return new JsonObject
        {
            ["Name"] = $"{name[..Math.Min(name.Length, MaxStemLength)]}-run-{RandomNumberGenerator.GetHexString(8, lowercase: true)}",
            ["Labels"] = labels,
            ["TaskTemplate"] = task,
            ["Mode"] = new JsonObject { ["ReplicatedJob"] = new JsonObject { ["MaxConcurrent"] = 1, ["TotalCompletions"] = 1 } },
        };
    }

    private static JsonArray Texts(IEnumerable<string> texts) => new([.. texts.Select(text => JsonValue.Create(text))]);

    private static JsonObject Only(Json labels, string[] names) =>
        new(names.Where(name => labels.At(name).Exists).Select(name => KeyValuePair.Create(name, (JsonNode?)labels.Text(name))));
}
