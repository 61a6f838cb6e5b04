using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary>The secrets and configs that <c>service update</c> brings along: <c>--secret-add source=NAME,file=PATH</c>.</summary>
internal sealed class ServiceFiles
{
    private readonly Invocation _invocation;
    private readonly JsonObject _spec;
    private readonly List<FileUpload> _uploads = [];

    /// <summary>Reads the files and puts references to them, still without IDs, into the service's <paramref name="spec"/>.</summary>
    public ServiceFiles(Invocation invocation, JsonObject spec)
    {
        (_invocation, _spec) = (invocation, spec);
        foreach (var kind in new[] { "secret", "config" })
        {
            foreach (var reference in invocation.Flags.List($"{kind}-add").Select(text => FileReference.Parse(text, kind)).Where(reference => reference.File.Length > 0))
            {
                Add(kind, reference);
            }
        }
    }

    private EngineClient Client => _invocation.Context.Client;

    /// <summary>What storing the files and updating the service would do.</summary>
    public LeaderPlan Plan() => LeaderPlan.Ask(Client, new()
    {
        Secrets = Specs("secret"),
        Configs = Specs("config"),
        Services = [JsonElement.Parse(_spec.ToJsonString())],
        OldSecrets = _uploads.Count > 0,
    });

    /// <summary>Stores the files, unless the swarm would refuse one or the service, and fills in their IDs. The service itself is left to the caller, so that it rolls once.</summary>
    public void Store(string serviceId)
    {
        if (_uploads.Count > 0 && string.Join('\n', PlanText.Errors(Plan())) is { Length: > 0 } errors)
        {
            throw new CliException(errors);
        }

        foreach (var upload in _uploads)
        {
            var (id, moves) = upload.Send(Client, serviceId);
            SetId(upload.Kind, upload.Name, id);
            moves.ForEach(service => _invocation.Error.WriteLine($"service {service} moves to the new version of {upload.Kind} {upload.Name} too"));
        }
    }

    private static string Member(string kind) => kind == "secret" ? "Secret" : "Config";

    private void Add(string kind, FileReference reference)
    {
        var name = reference.Source;
        if (_uploads.Exists(other => other.Kind == kind && other.Name == name))
        {
            throw new CliException($"{kind} {name} is given a file twice: give it one");
        }

        var data = SecretCommands.ReadData(_invocation, kind, reference.File);
        var existing = Client.GetAll<EngineSecret>(new Filters().Add("name", name).AppendTo($"/{kind}s")).Find(item => item.Name == name);
        _uploads.Add(new FileUpload(kind, name, existing, data));

        // New content alone leaves the file where the tasks have it.
        var (list, present) = (References(kind), ReferencesTo(kind, name));
        if (present.Count == 0 || reference.IsPlaced)
        {
            var replaced = present.Find(other => (string?)other["File"]?["Name"] == reference.Target);
            list.Insert(replaced?.GetElementIndex() ?? list.Count, kind == "secret"
                ? JsonSerializer.SerializeToNode(reference.ToSecret(""), EngineJson.Default.SecretReference)
                : JsonSerializer.SerializeToNode(reference.ToConfig(""), EngineJson.Default.SwarmConfigReference));
            list.Remove(replaced);
        }

        SetId(kind, name, "");
    }

    private List<JsonElement> Specs(string kind) =>
        [.. _uploads.Where(upload => upload.Kind == kind).Select(upload => JsonElement.Parse(upload.Spec().ToJsonString()))];

    private JsonArray References(string kind) => (_spec["TaskTemplate"]!["ContainerSpec"]![$"{Member(kind)}s"] ??= new JsonArray()).AsArray();

    private List<JsonNode> ReferencesTo(string kind, string name) => [.. References(kind).OfType<JsonNode>().Where(reference => (string?)reference[$"{Member(kind)}Name"] == name)];

    private void SetId(string kind, string name, string id) => ReferencesTo(kind, name).ForEach(reference => reference[$"{Member(kind)}ID"] = id);
}
