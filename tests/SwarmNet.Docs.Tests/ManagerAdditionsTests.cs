using System.Reflection;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Docs.Tests;

/// <summary>
/// <c>manager-additions.txt</c> lists the manager's files that know of something that SwarmKit lacks, by the rule of
/// <see cref="AdditionReads"/>.
/// </summary>
public sealed class ManagerAdditionsTests
{
    private const string ShrinkCommand = "SWARMNET_REWRITE=1 SWARMNET_TEST_FILTER=ManagerAdditionsTests ./test.sh --quick Docs";
    private const string Project = "SwarmNet.Manager";

    private static readonly string s_list = Path.Combine(Package.Repository, "tests", "SwarmNet.Docs.Tests", "manager-additions.txt");
    private static readonly Lazy<HashSet<(string File, string Addition)>> s_known = new(FindKnown);

    [Test]
    public void No_file_learns_of_another_addition()
    {
        if (s_known.Value.Except(File.ReadLines(s_list).SelectMany(Entries)).ToList() is [_, ..] gained)
        {
            Assert.Fail("These files of the manager now know of something that SwarmKit lacks, directly or through a helper. Move that "
                + "code to a feature, behind a hook of ManagerFeature. If it has only moved within the manager, move its entry in "
                + $"{s_list}:\n{Describe(gained)}");
        }
    }

    [Test]
    public void What_a_file_no_longer_knows_is_off_the_list()
    {
        if (Environment.GetEnvironmentVariable("SWARMNET_REWRITE") == "1")
        {
            File.WriteAllLines(s_list, [.. File.ReadAllLines(s_list).Select(Shrink).OfType<string>()]);
        }

        if (File.ReadLines(s_list).SelectMany(Entries).Except(s_known.Value).ToList() is [_, ..] stale)
        {
            Assert.Fail($"These entries of {s_list} are no longer true. Remove them with: {ShrinkCommand}\n{Describe(stale)}");
        }
    }

    [TestCase(nameof(Examples.Definition), "swarmnet.stopped")]
    [TestCase(nameof(Examples.Literal), "swarmnet.stopped")]
    [TestCase(nameof(Examples.Sentence), "swarmnet.stopped")]
    [TestCase(nameof(Examples.UndefinedLabel), "swarmnet.undefined")]
    [TestCase(nameof(Examples.AnyLabel), "swarmnet.*")]
    [TestCase(nameof(Examples.Field), "Service.is_gated")]
    [TestCase(nameof(Examples.Message), "UpdateHold")]
    [TestCase(nameof(Examples.TypeArgument), "identities.proto")]
    [TestCase(nameof(Examples.Service), "heartbeats.proto")]
    [TestCase(nameof(Examples.ThroughHelpers), "Service.is_gated")]
    [TestCase(nameof(Examples.ThroughAnObject), "Service.is_gated")]
    [TestCase(nameof(Examples.ThroughAStaticField), "swarmnet.stopped")]
    [TestCase(nameof(Examples.ThroughAnotherField), "swarmnet.weight")]
    [TestCase(nameof(Examples.ThroughProtocol), "swarmnet.pull-policy")]
    public void A_use_is_found(string example, string addition) => Assert.That(KnownTo(example), Is.EqualTo([addition]));

    [TestCase(nameof(Examples.SwarmKitOnly))]
    [TestCase(nameof(Examples.Metric))]
    [TestCase(nameof(Examples.Order))]
    public void Other_code_knows_of_nothing(string example) => Assert.That(KnownTo(example), Is.Empty);

    private static SortedSet<string> KnownTo(string example) =>
        new AdditionReads(Assembly.GetExecutingAssembly()).KnownThrough([typeof(Examples).GetMethod(example)!]);

    private static HashSet<(string File, string Addition)> FindKnown()
    {
        var root = Path.Combine(Package.Repository, "src");
        var project = Directory.GetFiles(root, $"{Project}.csproj", SearchOption.AllDirectories).Single();
        var sources = Directory.GetFiles(Path.GetDirectoryName(project)!, "*.cs", SearchOption.AllDirectories);
        var assembly = typeof(ClusterStore).Assembly;
        var reads = new AdditionReads(assembly);
        return
        [
            .. from file in CompiledCode.MentionsByFile(assembly, sources)
               from addition in reads.KnownThrough(file)
               select (file.Key.Split($"/{Project}/")[^1], addition),
        ];
    }

    private static IEnumerable<(string File, string Addition)> Entries(string line) =>
        line.Split(' ') is [not ("" or "#") and var file, .. var additions] ? additions.Select(addition => (file, addition)) : [];

    /// <summary>The line without its stale entries; null if it has no others.</summary>
    private static string? Shrink(string line)
    {
        var entries = Entries(line).ToList();
        if (entries.Count == 0)
        {
            return line;
        }

        return entries.FindAll(s_known.Value.Contains) is [_, ..] kept ? Describe(kept) : null;
    }

    private static string Describe(IEnumerable<(string File, string Addition)> entries) => string.Join(
        '\n', entries.GroupBy(entry => entry.File, (file, group) => $"{file} {string.Join(' ', group.Select(entry => entry.Addition))}"));

    private static class Examples
    {
        private static readonly string s_other = KnownLabels.Weight.Name;
        private static readonly string s_name = KnownLabels.Stopped.Name;

        public static string? Definition(Annotations annotations) => KnownLabels.Stopped.TextIn(annotations.Labels);

        public static bool Literal(Annotations annotations) => annotations.Labels.ContainsKey("swarmnet.stopped");

        public static string Sentence() => "Remove swarmnet.stopped.";

        public static string UndefinedLabel() => "swarmnet.undefined";

        public static object? AnyLabel(string name) => LabelRegistry.Find(name);

        public static bool Field(Service service) => service is { IsGated: true };

        public static object Message() => new UpdateHold();

        public static object TypeArgument() => new List<KeptAddress>();

        public static Type Service() => typeof(Heartbeats.HeartbeatsBase);

        public static bool ThroughHelpers(List<Service> services) => Gated(services).Any();

        public static bool ThroughAnObject(Component component) => component.IsWaiting();

        public static string ThroughAStaticField() => s_name;

        public static string ThroughAnotherField() => s_other;

        public static object ThroughProtocol(ContainerSpec spec) => PullPolicyLabel.Of(spec);

        public static object SwarmKitOnly(Service service) => (service.Clone().Spec.Task.Restart.Condition, service.UpdateStatus.State);

        public static string Metric() => "swarmnet.store.write.duration";

        public static void Order(Component component) => component.Open();

        private static IEnumerable<Service> Gated(List<Service> services)
        {
            yield return services.First(service => Field(service));
        }
    }

    private sealed class Component(Service service)
    {
        public bool IsWaiting() => service.IsGated;

        public void Open() => service.IsGated = false;
    }
}
