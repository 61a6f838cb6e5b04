using System.Text.Json.Nodes;

namespace SwarmNet.Engine.Containers.Confinement;

/// <summary>What is left of a profile for one container on one machine: the form that OCI runtimes take (runtime-spec <c>config-linux.md</c>, Seccomp).</summary>
internal static class SeccompFilter
{
    /// <param name="profile">As Docker's clients write it, and checked.</param>
    /// <param name="capabilities">All that the container can ever have.</param>
    /// <param name="machine">Where it runs.</param>
    public static JsonObject Resolve(JsonObject profile, IReadOnlyList<string> capabilities, SeccompMachine machine)
    {
        var filter = Copy(profile, "defaultAction", "defaultErrnoRet", "architectures", "flags");
        if (Items(profile, "archMap").FirstOrDefault(entry => (string?)entry!["architecture"] == machine.Architecture) is JsonObject family)
        {
            filter["architectures"] = new JsonArray([machine.Architecture, .. Items(family, "subArchitectures").Select(sub => sub!.DeepClone())]);
        }

        filter["syscalls"] = new JsonArray([.. Items(profile, "syscalls").OfType<JsonObject>()
            .Where(rule => Applies(rule, capabilities, machine))
            .Select(rule =>
            {
                var call = Copy(rule, "names", "action", "errnoRet", "args");
                if (rule["name"] is { } single)
                {
                    call["names"] = new JsonArray(single.DeepClone());
                }

                return (JsonNode)call;
            })]);
        return filter;
    }

    /// <summary>All inclusions must hold; a single exclusion takes a rule out.</summary>
    private static bool Applies(JsonObject rule, IReadOnlyList<string> capabilities, SeccompMachine machine)
    {
        var (includes, excludes) = (Conditions(rule["includes"]), Conditions(rule["excludes"]));
        return includes.Capabilities.All(capabilities.Contains)
            && (includes.Machines.Count == 0 || includes.Machines.Contains(machine.Name))
            && (includes.Kernel is null || machine.Kernel >= includes.Kernel)
            && !excludes.Capabilities.Any(capabilities.Contains)
            && !excludes.Machines.Contains(machine.Name)
            && (excludes.Kernel is null || machine.Kernel < excludes.Kernel);
    }

    private static (List<string> Capabilities, List<string> Machines, Version? Kernel) Conditions(JsonNode? of) => of is not JsonObject conditions ? ([], [], null) :
        (Texts(conditions, "caps"), Texts(conditions, "arches"), (string?)conditions["minKernel"] is { } kernel ? Version.Parse(kernel) : null);

    private static List<string> Texts(JsonObject from, string name) => [.. Items(from, name).Select(text => (string)text!)];

    private static IEnumerable<JsonNode?> Items(JsonObject from, string name) => from[name]?.AsArray() ?? [];

    private static JsonObject Copy(JsonObject from, params string[] names) =>
        new(names.Where(name => from[name] is not null).Select(name => KeyValuePair.Create(name, (JsonNode?)from[name]!.DeepClone())));
}
