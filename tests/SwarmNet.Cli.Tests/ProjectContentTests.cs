using System.Diagnostics;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Projects;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Compose;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Tests;

/// <summary>What <c>swarm up</c> makes of a project's folder.</summary>
public sealed class ProjectContentTests
{
    private string _top = "";

    private string Project => Path.Combine(_top, "project");

    [SetUp]
    public void SetUp()
    {
        _top = ProjectPath.Resolve(Directory.CreateTempSubdirectory("swarmnet-project-").FullName);
        Directory.CreateDirectory(Project);
    }

    [TearDown]
    public void TearDown() => FileTree.Remove(_top);

    [Test]
    public void What_git_ignores_is_data([Values("repository", "copy", "ignored as a whole")] string kind)
    {
        Write(".gitignore", "local.yml\nvolumes/\nuploads/*\n!uploads/.gitkeep\n");
        Array.ForEach(["conf/local.yml", "app/main.py", "volumes/db/x", "uploads/.gitkeep", "uploads/a.png"], name => Write(name, "x"));
        Write("../.gitignore", kind == "ignored as a whole" ? "*" : "");
        if (kind != "copy")
        {
            using var git = Process.Start("git", ["init", "--quiet", kind == "repository" ? Project : _top]);
            git.WaitForExit();
        }

        Assert.That(DataIn(".").Keys, Is.EqualTo(["conf/local.yml", "uploads/a.png", "volumes"]));
        Assert.That(DataIn("./volumes/db").Keys, Is.EqualTo([""]));
        Assert.That(DataIn("./app"), Is.Empty);
    }

    [Test]
    public void Databases_and_large_files_are_data()
    {
        Write("pg/PG_VERSION", "17");
        Write("app/main.py", "x");
        Write("app/db.sqlite3", "SQLite format 3\0");
        Write("app/db.sqlite3-wal", "x");
        Array.ForEach(["model.bin", "videos/a", "videos/b"], name => Write(name, ""));
        Grow("model.bin", DataSearch.LargeBytes + 1);
        Assert.That(DataIn(".").Keys, Is.EqualTo(["app/db.sqlite3", "app/db.sqlite3-wal", "model.bin", "pg"]));

        Array.ForEach(["videos/a", "videos/b"], name => Grow(name, DataSearch.LargeBytes));
        Assert.That(DataIn("./videos"), Is.EqualTo(new Dictionary<string, DataReason> { [""] = DataReason.Large }));
    }

    [Test]
    public void A_link_in_a_folder_stays_a_link()
    {
        Write("../secret", "key");
        Write("conf/.git/index", "x");
        File.CreateSymbolicLink(Path.Combine(Project, "conf/key"), "../../secret");
        var entries = new FolderScan(Path.Combine(Project, "conf"), "./conf", []).Entries;
        Assert.That(entries.Select(entry => (entry.Path, entry.LinkTarget, entry.SizeBytes)), Is.EqualTo([("", "", 0), ("key", "../../secret", 0)]));
    }

    [TestCase("inside/x", "./conf/x")]
    [TestCase("conf/missing/", "./conf/missing")]
    [TestCase("../shared", "../shared")]
    [TestCase(".", ".")]
    [TestCase("outside", null)]
    [TestCase("outside/x", null)]
    [TestCase("absolute", null)]
    public void A_mounts_source_cannot_follow_a_link_out_of_the_project(string source, string? path)
    {
        Write("conf/x", "");
        File.CreateSymbolicLink(Path.Combine(Project, "inside"), "conf");
        File.CreateSymbolicLink(Path.Combine(Project, "outside"), "../shared");
        File.CreateSymbolicLink(Path.Combine(Project, "absolute"), "/etc");
        Assert.That(
            () => ProjectPath.Of(Project, Path.Combine(Project, source), "compose.yaml:3:5"),
            path is null ? Throws.TypeOf<CliException>().With.Message.StartsWith("compose.yaml:3:5: a link leads") : Is.EqualTo(path));
    }

    [Test]
    public void A_mount_above_the_limit_is_refused_without_being_read()
    {
        Write("models/a", "");
        Grow("models/a", 1L << 40);
        Assert.That(() => new FolderScan(Path.Combine(Project, "models"), "./models", []), Throws.TypeOf<CliException>().With.Message.Contains("1 GiB"));
    }

    [Test]
    public void A_secret_or_config_has_the_mode_of_its_file_unless_the_service_states_one()
    {
        Write("keys/real", "x");
        File.SetUnixFileMode(Path.Combine(Project, "keys/real"), UnixFileMode.UserRead | UnixFileMode.UserWrite);
        File.CreateSymbolicLink(Path.Combine(Project, "key"), "keys/real");
        Write("compose.yaml", """
            services:
              db.main:
                image: db
                secrets: [key, {source: key, target: stated, mode: 0444}]
                configs: [{source: file, target: /file}, {source: inline, target: /inline}]
            secrets: {key: {file: ./key}}
            configs: {file: {file: ./key}, inline: {content: x}}
            """);
        var project = ComposeProject.Load([Path.Combine(Project, "compose.yaml")], new() { HasComposeMeaning = true });
        var stack = project.ToStack();
        var files = new FileModes(ProjectModel.Of(project), stack);
        files.Apply(files.Local);

        var container = SpecParts.ContainerOf(stack.Services.Single());
        var modes = container.Secrets!.Select(secret => $"{secret.File!.Name} {Convert.ToString(secret.File.Mode, 8)}")
            .Concat(container.Configs!.Select(config => $"{config.File!.Name} {Convert.ToString(config.File.Mode, 8)}"));
        Assert.That(modes, Is.EquivalentTo(["key 600", "stated 444", "/file 600", "/inline 444"]));
    }

    private SortedDictionary<string, DataReason> DataIn(string path) =>
        new DataSearch(ProjectPath.Locate(Project, path), new Checkout(Project).Around(path)).Run();

    private void Grow(string name, long bytes)
    {
        using var file = File.OpenWrite(Path.Combine(Project, name));
        file.SetLength(bytes);
    }

    private void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(Project, name))!);
        File.WriteAllText(Path.Combine(Project, name), text);
    }
}
