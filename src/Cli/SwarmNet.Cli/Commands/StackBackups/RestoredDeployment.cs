using System.Text.Json.Nodes;
using Google.Protobuf;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Specs;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>Deploys the networks, secrets, configs and services of an archive.</summary>
/// <param name="invocation">The command.</param>
/// <param name="stack">The stack in this swarm.</param>
/// <param name="archive">Its head has been read.</param>
/// <param name="planned">The leader's answer to <c>plan-restore</c>.</param>
internal sealed class RestoredDeployment(Invocation invocation, string stack, BackupReader archive, Json planned)
{
    private static readonly string[] s_lists = ["Networks", .. BackupFormat.DataLists];

    private readonly EngineClient _client = invocation.Context.Client;
    private long _basis = planned.Number("Basis");

    public List<Json> Specs { get; } = planned.Items("Services").ConvertAll(service => service.At("Spec"));

    private bool IsCopy => stack != archive.Manifest.Text("Stack");

    /// <summary>An update that waits or fails would start the earlier version on the restored data.</summary>
    private List<string> Recreated => [.. Specs.Where(spec => spec.Text("Labels", KnownLabels.Stopped.Name) != "true")
        .Select(spec => spec.Text("Name")).Intersect(planned.Items("Existing").Select(name => name.Text()))];

    /// <summary>Throws what the swarm would refuse.</summary>
    public StackPlan Plan()
    {
        var request = Objects(areShared: false).With("RemoveServices", Recreated);
        request["Services"] = new JsonArray([.. Specs.Select(spec => spec.ToNode())]);
        var plan = new StackPlan(stack, request, PlanCall.Send(_client, request));
        return PlanText.Errors(plan.Answer).ToList() is { Count: > 0 } errors ? throw new CliException(string.Join('\n', errors)) : plan;
    }

    /// <summary>The shared objects that differ from the archive's, in words.</summary>
    public IEnumerable<string> Differences() => PlanCall.Send(_client, Objects(areShared: true)).Items("Steps")
        .Where(step => step.Text("Action") != "none")
        .Select(step => $"{step.Text("Kind")} {step.Text("Name")} differs from the archive's, and stays: it is not this stack's alone");

    /// <summary>Puts the services into the history as they are, in case they were changed by hand or deployed without a record.</summary>
    public void RecordPresent()
    {
        var services = planned.Items("Existing").ConvertAll(name => new JsonObject
        {
            ["Name"] = name.Text(),
            ["Version"] = ServiceCommands.Get(_client, name.Text()).Number("Version", "Index"),
        });
        if (services.Count > 0)
        {
            var request = new JsonObject { ["Services"] = new JsonArray([.. services]), ["Basis"] = _basis }
                .With("Project", _client.Post(StackTurn.PathOf(stack, "find-project")).Text("Project"));
            _basis = _client.Post(StackTurn.PathOf(stack, "deployments"), request).Number("Number");
            invocation.Out.WriteLine($"Keeping the present services and secrets as deployment {_basis}");
            invocation.Context.Flush();
        }
    }

    /// <summary>Returns the leader's answer.</summary>
    public Json Commit()
    {
        var plan = Plan();
        var steps = plan.Steps.Where(step => step.Text("Action") != "remove").ToLookup(step => step.Text("Kind") == "service");
        var kept = string.Concat(planned.Items("Existing").Select(name => $"&keep={name.Text()}"));
        foreach (var step in steps[false].Where(step => step.Text("Action") != "none"))
        {
            var (kind, id) = (step.Text("Kind"), step.Text("ID"));
            var path = step.Text("Action") == "create" ? $"/{kind}s/create"
                : $"/{kind}s/{id}/update?version={step.Number("Version")}{kept}";
            _client.Post(path, plan.Spec(step));
        }

        var request = new JsonObject
        {
            ["Services"] = new JsonArray([.. steps[true].Select(step => EntryOf(plan.Spec(step).DeepClone(), step.Number("Version")))]),
            ["Basis"] = _basis,
            ["WaitFor"] = "nothing",
        };
        return _client.Post(StackTurn.PathOf(stack, "deployments"), request.With("RecreateServices", Recreated).With("Project", Project()));
    }

    private JsonObject Objects(bool areShared)
    {
        var request = new JsonObject();
        foreach (var list in s_lists)
        {
            var objects = archive.Manifest.Items(list).Zip(planned.Items(list)).Where(one => one.Second.IsTrue("IsShared") == areShared);
            request[list] = new JsonArray([.. objects.Select(one => SpecOf(list, one.First, one.Second))]);
        }

        return request;
    }

    private JsonObject SpecOf(string list, Json archived, Json renamed)
    {
        var spec = archived.ToNode();
        spec["Name"] = renamed.Text("Name");
        spec["Labels"] = renamed.At("Labels").ToNode();
        if (list != "Networks")
        {
            return spec.With("Data", Convert.ToBase64String(archive.DataOf(list, archived.Text("Name"))));
        }

        // The original has these subnets.
        if (renamed.Text("Name") != archived.Text("Name") || archived.Text("IPAM", "Driver") == "")
        {
            spec.Remove("IPAM");
        }

        return spec;
    }

    private JsonObject EntryOf(JsonNode spec, long version)
    {
        var container = spec["TaskTemplate"]!["ContainerSpec"]!;
        foreach (var kind in (string[])["Secret", "Config"])
        {
            foreach (var reference in container[kind + "s"]?.AsArray() ?? [])
            {
                var name = Query.Escape((string)reference![kind + "Name"]!);
                reference[kind + "ID"] = _client.Get($"/{kind.ToLowerInvariant()}s/{name}").Text("ID");
            }
        }

        var login = invocation.Flags.IsSet("with-registry-auth")
            ? RegistryAuth.Headers(invocation.Context.EngineChoice.Config, (string)container["Image"]!).FirstOrDefault().Value
            : null;
        return new() { ["Name"] = (string)spec["Name"]!, ["Version"] = version, ["Spec"] = spec, ["RegistryAuth"] = login };
    }

    private string Project()
    {
        var project = Protocol.ProjectRecord.Parser.ParseFrom(Convert.FromBase64String(archive.Manifest.Text("Project")));
        if (IsCopy)
        {
            // Without -p, the project's folder must go on meaning the original.
            project.Origin?.IsBehindLink = false;
        }

        return Convert.ToBase64String(project.ToByteArray());
    }
}
