using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using SwarmNet.Compose.Loading;
using SwarmNet.Compose.Schema;
using SwarmNet.Compose.Yaml;

namespace SwarmNet.Compose.Tests;

public class PropertyTests
{
    private static readonly ConcurrentDictionary<Shape, string[]> s_fitting = [];
    private static readonly string[] s_names = ["a", "b", "default", "shop_a", "host"];

    private static readonly string[] s_values =
    [
        .. s_names, .. s_names, "", " ", "0", "1", "-1", "80", "0.25", "0440", "1m", "90s", "1g", "true", "no", "null", "/dev/a", "/b:ro,exec", "$$x", "a: b #c", "'\"\\", "é\u2028😀\u0085",
        "one\n two\n", "\n", "<<", "a=b", "{{.Task.Slot}}", "CMD", "volume", "bind", "tmpfs", "udp", "global", "replicated-job", "global-job", "dnsrr", "on-failure", "none",
        "rollback", "start-first", "always", "rslave", "readonly", "service_healthy", "service_completed_successfully", "no-new-privileges", "80-82", "sync",
    ];

    [Test]
    [Category("Slow")]
    public void A_stack_that_is_written_is_read_as_itself()
    {
        var random = new Random(TestSeed.Next());
        var sections = ((ObjectShape)ComposeSchema.Project).ToDictionary();
        var stacks = 0;
        for (var round = 0; round < 1000; round++)
        {
            JsonObject Section(string section, int count, string? always = null) => new(s_names.Take(count).Select(name =>
            {
                var one = Generate(((MapShape)sections[section]).Value, random)!.AsObject();
                Array.ForEach(["extends", "env_file", "label_file", "gpus", "credential_spec", "file", "x-base64"], option => one.Remove(option));
                if (always is not null)
                {
                    one[always] = "x" + one[always];
                }

                return KeyValuePair.Create(name, (JsonNode?)one);
            }));

            var file = new JsonObject
            {
                ["services"] = Section("services", random.Next(1, 3), "image"),
                ["networks"] = Section("networks", s_names.Length),
                ["volumes"] = Section("volumes", s_names.Length),
                ["secrets"] = Section("secrets", 2, "driver"),
                ["configs"] = Section("configs", 2, "content"),
            };
            stacks += Holds(file.ToJsonString()) ? 1 : 0;
        }

        Assert.That(stacks, Is.GreaterThan(100), "too few of the files were stacks to show anything");
    }

    [TestCaseSource(typeof(Corpus), nameof(Corpus.Names))]
    public void Damaged_files_cause_the_readers_own_error_or_none(string name)
    {
        var random = new Random(TestSeed.Next());
        var whole = Corpus.Text(name);
        string[] pieces = [.. s_values, "!reset ", "!override ", "&a ", "*a", "${", "[]", "{}", "? ", "- ", "|\n", "\n---\n", "\t", "99999999999999999999999999"];
        Assert.That(Holds(whole));
        for (var round = 0; round < 400; round++)
        {
            var at = whole.LastIndexOfAny([' ', '[', '{', '\n'], random.Next(whole.Length)) + 1;
            var end = random.Next(2) == 0 ? at : Math.Max(at, whole.IndexOfAny([',', ']', '}', '\n'], at));
            Holds(whole[..at] + pieces[random.Next(pieces.Length)] + whole[end..]);
        }
    }

    [Test]
    public void A_variable_that_is_given_twice_is_written_with_its_last_value() =>
        Assert.That(Holds("services: {a: {image: x, environment: {a: last, a=b: first}}}"));

    [Test]
    public void No_option_is_swallowed([Values("container", "deploy", "resources")] string name)
    {
        var text = Corpus.Text(name);
        var others = text.IndexOf("\n-- ", StringComparison.Ordinal) is >= 0 and var first ? text[first..] : "";
        var model = Folder.Load(text).ToJson();
        string Outcome()
        {
            try
            {
                var stack = Folder.Load(model.ToJsonString().Replace("$", "$$", StringComparison.Ordinal) + others).ToStack();
                return Folder.Json(stack with { Warnings = [], Binds = [] }) + (stack.Warnings.Count, stack.Binds.Count);
            }
            catch (ComposeException error)
            {
                return error.Reason;
            }
        }

        var whole = Outcome();
        Assert.That(whole, Does.StartWith("{"));
        foreach (var (owner, key, value) in model.Where(section => section.Key.EndsWith('s')).SelectMany(section => Options(section.Value)).ToList())
        {
            owner.Remove(key);
            Assert.That(Outcome(), Is.Not.EqualTo(whole), $"without {owner.GetPath()}.{key}");
            owner[key] = value;
        }
    }

    private static IEnumerable<(JsonObject, string, JsonNode?)> Options(JsonNode? node) => node switch
    {
        JsonObject map => map.SelectMany(entry => Options(entry.Value).Prepend((map, entry.Key, entry.Value))),
        JsonArray list => list.SelectMany(Options),
        _ => [],
    };

    private static bool Holds(string folder)
    {
        try
        {
            return Invariants.Check(Encoding.UTF8.GetBytes(folder));
        }
        catch (Exception)
        {
            TestContext.Out.WriteLine(folder);
            throw;
        }
    }

    /// <summary>A value of a shape, so that new options are generated as soon as the schema has them.</summary>
    private static JsonNode? Generate(Shape shape, Random random) => shape switch
    {
        ObjectShape options => new JsonObject(options.Where(option => options.Requires(option.Key) || random.Next(shape == ComposeSchema.Service ? 8 : 3) == 0)
            .Select(option => KeyValuePair.Create(option.Key, Generate(option.Value, random)))),
        ListShape list => new JsonArray([.. Enumerable.Range(0, random.Next(3)).Select(_ => Generate(list.Item, random))]),
        MapShape map => new JsonObject(random.GetItems(map.OfNames ? s_names : s_values, 2).Except([""]).Select(key => KeyValuePair.Create(key, Generate(map.Value, random)))),
        _ => s_fitting.GetOrAdd(shape, _ => Array.FindAll(s_values, value => Takes(shape, value))) is { Length: > 0 } values ? values[random.Next(values.Length)] : null,
    };

    internal static bool Takes(Shape shape, string word)
    {
        try
        {
            shape.Read(Node.Scalar(default, word), "", new Scope(new Sources(Folder.Empty), "/app", _ => null));
            return true;
        }
        catch (ComposeException)
        {
            return false;
        }
    }
}
