using System.Runtime.Versioning;
using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace SwarmNet.Docs.Tests;

/// <summary>What docs/internals/architecture.md promises about the projects.</summary>
public sealed class ArchitectureTests
{
    private const string Features = "src/Features/SwarmNet.Features";

    private static readonly ILookup<string, string> s_featureTypes =
    (
        from file in Files(Features, "*.cs")
        from type in Matches([file], @"(?m)^(?:public|internal) [\w ]*?(?:class|record struct|record|struct|enum|interface) (\w+)")
        select (Feature: FeatureOf(file), Type: type)).ToLookup(one => one.Feature, one => one.Type);

    /// <summary>A project may reference those in its own folder of <c>src</c>, and in the folders before it.</summary>
    private static readonly string[] s_groups = ["Net", "Raft", "Hosting", "Runtime", "Orchestrator", "Features", "Cli"];

    [Test]
    public void References_point_downward()
    {
        var references = Files("src", "*.csproj").SelectMany(project => ReferencesOf(project).Select(to => (From: project, To: to))).ToList();
        var upward = references.Where(reference => Rank(reference.To) > Rank(reference.From))
            .Select(reference => $"{Path.GetFileName(reference.From)} -> {Path.GetFileName(reference.To)}");

        Assert.That(upward, Is.Empty);
    }

    [Test]
    public void No_project_compiles_a_file_of_a_folder_above_it()
    {
        var upward =
            from project in Files("src", "*.csproj")
            from item in XDocument.Load(project).Descendants("Compile").Attributes("Include")
            from file in item.Value.Split(';')
            let path = Path.GetRelativePath(Package.Repository, Path.GetFullPath(file, Path.GetDirectoryName(project)!))
            where Array.IndexOf(s_groups, path.Split('/')[1]) > Rank(project)
            select $"{Path.GetFileName(project)} -> {Path.GetFileName(file)}";

        Assert.That(upward, Is.Empty);
    }

    [TestCase("Manager")]
    [TestCase("Agent")]
    [TestCase("Ca")]
    [TestCase("Protocol")]
    public void The_core_is_tested_without_features(string name)
    {
        var project = Files($"tests/SwarmNet.{name}.Tests", "*.csproj").Single();
        Assert.That(ReferencesOf(project).Where(to => GroupOf(to) >= 0).Max(Rank), Is.LessThan(Array.IndexOf(s_groups, "Features")));
    }

    [Test]
    public void The_client_references_only_portable_projects()
    {
        List<string> projects = [Files("src/Cli/SwarmNet.Tool", "*.csproj").Single()];
        for (var i = 0; i < projects.Count; i++)
        {
            projects.AddRange([.. ReferencesOf(projects[i]).Except(projects)]);
        }

        // Linux has the tar format. The platform analyzer guards the rest of it.
        Assert.That(
            projects.Select(project => Path.GetFileNameWithoutExtension(project).Split('.', 2)[1]),
            Is.EquivalentTo(["Tool", "Cli", "Compose", "Features.Formats", "Portable", "Protocol", "Grammar", "Linux"]));

        // The analyzer knows nothing about native calls, so they must stay in the seams.
        var files = projects.Where(project => Path.GetFileName(project) != "SwarmNet.Linux.csproj")
            .SelectMany(project => Files(Path.GetDirectoryName(project)!, "*.cs").Append(project)).ToList();
        Assert.That(Matches(files, "(CA1416|LinuxOnly)"), Is.Empty);
        Assert.That(files.Where(file => Matches([file], @"(Tmds\.|LibraryImport|DllImport)").Count > 0), Has.All.Contain("/Systems/"));
    }

    [Test]
    public void The_platform_analyzer_knows_which_types_of_the_Linux_package_are_portable() => Assert.That(
        typeof(Linux.Errno).Assembly.GetExportedTypes()
            .Where(type => !type.IsNested && !type.IsDefined(typeof(SupportedOSPlatformAttribute), false)).Select(type => type.Name),
        Is.EquivalentTo(["ArchiveEntry", "ArchiveEntryType", "ArchiveReader", "ArchiveWriter", "Crc32C", "PathEncoding"]));

    [Test]
    public void The_daemon_lists_every_feature_once()
    {
        var sources = Files(Features, "*.cs").Concat(Files(FolderOf("EngineApi"), "*.cs"));
        var declared = Matches(sources, @"sealed class (\w+)\b.* : (?:Manager|Daemon|Explaining)Feature");
        var listed = Matches(Files(Features, "FeatureList.cs"), @"new (\w+)\(");
        Assert.That(listed, Is.Not.Empty.And.EquivalentTo(declared));
    }

    [Test]
    public void Only_one_folder_of_the_daemon_names_features() => Assert.That(
        Files(FolderOf("Daemon"), "*.cs").Where(file => Matches([file], @"(SwarmNet\.Features)").Count > 0),
        Is.Not.Empty.And.All.Contain("/Additions/"));

    [Test]
    public void Features_do_not_refer_to_each_other_in_circles()
    {
        var references = (
            from file in Files(Features, "*.cs")
            from to in FeaturesNamedIn(file)
            where to != FeatureOf(file) && Path.GetFileName(file) != "FeatureList.cs"
            select (From: FeatureOf(file), To: to, File: Path.GetFileName(file))).ToList();
        Assert.That(references, Is.Not.Empty);

        // A reference can be on a circle only if another one leads to it and another one leads on.
        for (var before = int.MaxValue; references.Count < before;)
        {
            before = references.Count;
            references = references.FindAll(one =>
                references.Exists(other => other.To == one.From) && references.Exists(other => other.From == one.To));
        }

        Assert.That(string.Join('\n', references), Is.Empty);
    }

    [Test]
    public void Our_paths_stand_only_in_the_declarations_of_calls()
    {
        const string OurPath = @"(""/swarmnet[/""]|[}A-Z] ?/swarmnet/|\[""swarmnet""|/swarm/(?:plan|backup|restore|migrate)\b(?![^""]*</c>))";
        var others = Files("src", "*.cs").Where(file => !Regex.IsMatch(file, @"/(\w+Calls|Call)\.cs$"));
        var lines = others.SelectMany(file => File.ReadLines(file).Select(line => $"{Path.GetFileName(file)}: {line.Trim()}"));

        Assert.That(lines.Where(line => !line.Contains(": //", StringComparison.Ordinal) && Regex.IsMatch(line, OurPath)), Is.Empty);
    }

    /// <summary>What is left reads Docker's own files, or keeps the members of an update that no type knows.</summary>
    [Test]
    public void The_client_seldom_reads_JSON_by_string()
    {
        const string Member = @"(?<![Ff]lags)\.(?:Text|Number|Items|IsTrue|At|Time|Properties|InAnyCase|(?:Try)?GetProperty)\(""";
        const string Indexer = @"(?<=[\w)\]!?])\[""[A-Za-z]\w*""\](?! =[^=])";

        Assert.That(Matches(Files("src/Cli", "*.cs"), $"({Member}|{Indexer})"), Has.Count.AtMost(150));
    }

    [Test]
    public void The_commands_of_projects_build_on_those_of_stacks_and_not_the_other_way()
    {
        var files = Files($"{FolderOf("Cli")}/Commands/Stacks", "*.cs");
        Assert.That(files, Is.Not.Empty);
        Assert.That(files.Where(file => Matches([file], @"(\bProjects[.;])").Count > 0), Is.Empty);
    }

    [Test]
    public void No_class_is_spread_over_more_than_two_files()
    {
        string[] folders = ["src/Runtime", "src/Orchestrator", "src/Features", FolderOf("Daemon")];
        var spread = folders.SelectMany(folder => Files(folder, "*.csproj")).SelectMany(project =>
            Matches(Files(Path.GetDirectoryName(project)!, "*.cs"), @"partial class (\w+)").CountBy(name => name).Where(type => type.Value > 2));
        Assert.That(spread.Select(type => type.Key), Is.EqualTo(["ControlApi"]));
    }

    /// <summary>
    /// The folders of the Features project whose types a file uses, by an import or a qualifier. An import alone does not count, because
    /// the formats below have the same namespaces.
    /// </summary>
    private static IEnumerable<string> FeaturesNamedIn(string file)
    {
        var text = File.ReadAllText(file);
        var words = Regex.Matches(text, @"\w+").Select(match => match.Value).ToHashSet();
        var qualifiers = Regex.Matches(text, @"(?<![\w.])([A-Z]\w+)(?:\.\w+)+")
            .Where(match => match.Value.Split('.')[1..].Any(s_featureTypes[match.Groups[1].Value].Contains))
            .Select(match => match.Groups[1].Value);
        return Matches([file], @"\bFeatures\.(\w+)").Where(feature => s_featureTypes[feature].Any(words.Contains)).Union(qualifiers);
    }

    private static string FolderOf(string project) => Path.GetDirectoryName(Files("src", $"SwarmNet.{project}.csproj").Single())!;

    private static string FeatureOf(string file) => Path.GetRelativePath(Path.Combine(Package.Repository, Features), file).Split('/')[0];

    private static IEnumerable<string> Files(string folder, string pattern) =>
        Directory.EnumerateFiles(Path.Combine(Package.Repository, folder), pattern, SearchOption.AllDirectories)
            .Where(file => !file.Contains("/obj/", StringComparison.Ordinal));

    private static List<string> Matches(IEnumerable<string> files, string pattern) =>
        [.. files.SelectMany(file => Regex.Matches(File.ReadAllText(file), pattern).Select(match => match.Groups[1].Value))];

    private static IEnumerable<string> ReferencesOf(string project) => XDocument.Load(project).Descendants("ProjectReference")
        .Select(reference => Path.GetFullPath(reference.Attribute("Include")!.Value, Path.GetDirectoryName(project)!));

    /// <summary>The group is the folder that holds the project's folder; -1 for a project of the tests.</summary>
    private static int GroupOf(string project) => Array.IndexOf(s_groups, Directory.GetParent(project)!.Parent!.Name);

    private static int Rank(string project) =>
        GroupOf(project) is >= 0 and var rank ? rank : throw new AssertionException($"{project} is in no known group.");
}
