using System.Text.Json;
using System.Text.Json.Nodes;

namespace SwarmNet.Protocol;

/// <summary>
/// Profiles of system calls as Docker's clients write them: those of the OCI runtimes, and rules that hold only on some machines or with some capabilities.
/// Managers and nodes check them by the same code, so a service is refused where it is made.
/// </summary>
public static class SeccompProfile
{
    private const int MaxErrno = 4095;

    private static readonly string[] Actions =
    [
        "SCMP_ACT_ALLOW", "SCMP_ACT_ERRNO", "SCMP_ACT_KILL", "SCMP_ACT_KILL_PROCESS", "SCMP_ACT_KILL_THREAD", "SCMP_ACT_LOG", "SCMP_ACT_TRACE", "SCMP_ACT_TRAP",
    ];

    private static readonly string[] Comparisons =
        ["SCMP_CMP_NE", "SCMP_CMP_LT", "SCMP_CMP_LE", "SCMP_CMP_EQ", "SCMP_CMP_GE", "SCMP_CMP_GT", "SCMP_CMP_MASKED_EQ"];

    /// <summary>Reads a profile and checks all of it: what is not understood would be a hole.</summary>
    /// <exception cref="FormatException">It is none; the message says where and what would be right.</exception>
    public static JsonObject Parse(ReadOnlySpan<byte> json)
    {
        JsonNode? document;
        try
        {
            document = JsonNode.Parse(json, null, new JsonDocumentOptions { AllowDuplicateProperties = false });
        }
        catch (JsonException e)
        {
            throw new FormatException($"the seccomp profile is not valid JSON: {e.Message}", e);
        }

        var profile = new Value(document, "the seccomp profile");
        profile.HasOnly("defaultAction", "defaultErrnoRet", "architectures", "archMap", "flags", "syscalls");
        profile.Member("defaultAction").IsOneOf(Actions);
        profile.Optional("defaultErrnoRet")?.IsNumber(MaxErrno);
        foreach (var text in profile.Items("architectures").Concat(profile.Items("flags")))
        {
            text.IsText();
        }

        foreach (var entry in profile.Items("archMap"))
        {
            entry.HasOnly("architecture", "subArchitectures");
            entry.Member("architecture").IsText();
            entry.AreTexts("subArchitectures");
        }

        if (profile.Items("architectures").Any() && profile.Items("archMap").Any())
        {
            throw new FormatException("the seccomp profile has both \"architectures\" and \"archMap\": give one of them");
        }

        foreach (var rule in profile.Items("syscalls"))
        {
            CheckRule(rule);
        }

        return document!.AsObject();
    }

    private static void CheckRule(Value rule)
    {
        rule.HasOnly("name", "names", "action", "errnoRet", "args", "comment", "includes", "excludes");
        if (rule.Optional("name") is { } name == rule.Items("names").Any())
        {
            throw new FormatException($"{rule.Place} needs either \"name\" or \"names\"");
        }

        rule.Optional("name")?.IsText();
        rule.AreTexts("names");
        rule.Member("action").IsOneOf(Actions);
        rule.Optional("errnoRet")?.IsNumber(MaxErrno);
        foreach (var argument in rule.Items("args"))
        {
            argument.HasOnly("index", "value", "valueTwo", "op");
            argument.Member("index").IsNumber(5);
            argument.Member("value").IsNumber(ulong.MaxValue);
            argument.Optional("valueTwo")?.IsNumber(ulong.MaxValue);
            argument.Member("op").IsOneOf(Comparisons);
        }

        foreach (var condition in new[] { rule.Optional("includes"), rule.Optional("excludes") }.OfType<Value>())
        {
            condition.HasOnly("caps", "arches", "minKernel");
            condition.AreTexts("caps");
            condition.AreTexts("arches");
            condition.Optional("minKernel")?.IsKernel();
        }
    }

    /// <summary>A part of the document, which knows its place. <c>null</c> counts as absent, as with Docker.</summary>
    private readonly record struct Value(JsonNode? Node, string Place)
    {
        public void HasOnly(params string[] names)
        {
            var known = string.Join(", ", names);
            var members = Node as JsonObject ?? throw new FormatException($"{Place} must be an object with {known}");
            if (members.FirstOrDefault(member => !names.Contains(member.Key)).Key is { } unknown)
            {
                throw new FormatException($"{Place} has \"{unknown}\", which is not supported: only {known} are");
            }
        }

        public Value? Optional(string name) => Node![name] is { } node ? new Value(node, $"{name} of {Place}") : null;

        public Value Member(string name) => Optional(name) ?? throw new FormatException($"{Place} has no \"{name}\"");

        public IEnumerable<Value> Items(string name)
        {
            if (Optional(name) is not { } list)
            {
                return [];
            }

            var place = Place;
            return (list.Node as JsonArray ?? throw new FormatException($"{list.Place} must be a list")).Select((node, index) => new Value(node, $"{name}[{index}] of {place}"));
        }

        public void AreTexts(string name)
        {
            foreach (var item in Items(name))
            {
                item.IsText();
            }
        }

        public string IsText() => Node is JsonValue value && value.TryGetValue(out string? text) ? text : throw new FormatException($"{Place} must be a string");

        public void IsOneOf(string[] words)
        {
            if (!words.Contains(IsText()))
            {
                throw new FormatException($"{Place} is \"{Node}\": one of {string.Join(", ", words)} would be right");
            }
        }

        public void IsNumber(ulong max)
        {
            if (Node is not JsonValue value || !value.TryGetValue(out ulong number) || number > max)
            {
                throw new FormatException($"{Place} must be a whole number from 0 to {max}");
            }
        }

        public void IsKernel()
        {
            if (IsText().Count(c => c == '.') != 1 || !System.Version.TryParse(IsText(), out _))
            {
                throw new FormatException($"{Place} must be a version such as \"4.8\"");
            }
        }
    }
}
