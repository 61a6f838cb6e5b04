using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Engine.Tests;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Linux;
using SwarmNet.Testing;
using Kind = SwarmNet.Protocol.FileEntry.Types.Kind;

namespace SwarmNet.Features.Tests.Projects;

/// <summary>The project's files are merged into a real folder, in which a task makes its own changes.</summary>
public sealed class PlaceMergeTests
{
    private static readonly string[] s_paths = ["a", "b", "a/a", "a/b", "b/a", "a/a/a"];

    private TemporaryFolder _folder = null!;
    private string _volume = "";
    private ulong _sequence;

    private string Project => _folder["project"];

    private string Content => $"{_volume}/content";

    [SetUp]
    public void SetUp()
    {
        _folder = new TemporaryFolder();
        _volume = _folder["volume"];
        _sequence = 0;
        Array.ForEach(["project", "volume", "outside"], name => Directory.CreateDirectory(_folder[name]));
    }

    [TearDown]
    public void TearDown() => _folder.Dispose();

    [Test]
    public void An_undone_update_takes_back_only_what_it_has_written([Values] bool isFile, [Values("no", "before", "after")] string write)
    {
        var file = isFile ? Content : $"{Content}/changed";
        _sequence = 1;
        TwoVersions(isFile);
        File.WriteAllText(file, write == "before" ? "two" : "one");
        _sequence = 2;
        Merge();
        File.WriteAllText(file, write == "after" ? "task" : "two");

        _sequence = 1;
        WriteVersion(isFile, "one", "removed");

        Assert.That(Merge(), Is.Empty);
        Assert.That(File.ReadAllText(file), Is.EqualTo(write switch { "before" => "two", "after" => "task", _ => "one" }));
        Assert.That((File.Exists($"{Content}/removed"), File.Exists($"{Content}/added")), Is.EqualTo((!isFile, false)));
    }

    [Test]
    public void Nothing_that_a_task_wrote_is_lost_and_every_other_change_arrives()
    {
        var random = new Random(TestSeed.Next());
        var (merged, refused) = (0, 0);
        for (var round = 0; round < 150; round++)
        {
            FileTree.Remove(Content);
            File.Delete($"{_volume}/{PlaceNames.StateFile}");
            Assert.That(Merge(), Is.Empty);
            var before = Files(Project);
            for (var step = random.Next(1, 5); step > 0; step--)
            {
                Change(random.Next(2) == 0 ? Project : Content, random);
            }

            var (project, task) = (Files(Project), Files(Content));
            var paths = before.Keys.Union(project.Keys).Union(task.Keys).ToList();
            var byTask = paths.FindAll(path => task.GetValueOrDefault(path) != before.GetValueOrDefault(path));
            var byProject = paths.FindAll(path => project.GetValueOrDefault(path) != before.GetValueOrDefault(path));
            var state = $"round {round}: {Show(before)} -> project {Show(project)}, task {Show(task)}";
            var hasConflict = Merge().Count > 0;
            var expected = hasConflict ? task : paths.Select(path => (path, text: (byTask.Contains(path) ? task : project).GetValueOrDefault(path)))
                .Where(one => one.text is not null).ToDictionary(one => one.path, one => one.text!);
            Assert.That(Files(Content), Is.EquivalentTo(expected), state);
            if (byTask.Intersect(byProject).Any(path => project.TryGetValue(path, out var text) && task.GetValueOrDefault(path) != text))
            {
                Assert.That(hasConflict, Is.True, state);
            }

            (merged, refused) = (merged + (hasConflict ? 0 : 1), refused + (hasConflict ? 1 : 0));
        }

        Assert.That(Directory.GetFileSystemEntries(_folder["outside"]), Is.Empty, "a link was followed");
        Assert.That(merged, Is.GreaterThan(3 * refused));
        Assert.That(refused, Is.Positive);
    }

    [Test]
    public void A_single_file_changes_under_the_tasks_that_have_it_open()
    {
        Directory.Delete(Project);
        File.WriteAllText(Project, "a long first version");
        Merge();
        using var mounted = new StreamReader(new FileStream(Content, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        File.WriteAllText(Project, "second");
        Merge();
        Assert.That(mounted.ReadToEnd(), Is.EqualTo("second"));
    }

    [Test]
    public void A_mode_arrives_unless_a_task_has_set_its_own()
    {
        Array.ForEach(["a", "b"], name => File.WriteAllText($"{Project}/{name}", "1"));
        Merge();
        File.SetUnixFileMode($"{Content}/b", (UnixFileMode)0b110_000_000);
        File.WriteAllText($"{Project}/b", "2");
        Array.ForEach(["a", "b"], name => File.SetUnixFileMode($"{Project}/{name}", (UnixFileMode)0b111_101_101));
        Assert.That(Merge(), Is.Empty);
        Assert.That(File.GetUnixFileMode($"{Content}/a"), Is.EqualTo((UnixFileMode)0b111_101_101));
        Assert.That((File.GetUnixFileMode($"{Content}/b"), File.ReadAllText($"{Content}/b")), Is.EqualTo(((UnixFileMode)0b110_000_000, "2")));
    }

    [Test]
    public void What_is_data_is_never_merged()
    {
        Directory.CreateDirectory($"{Project}/db");
        File.WriteAllText($"{Project}/db/old", "1");
        Merge();
        File.WriteAllText($"{Content}/db/rows", "the swarm's");
        File.Delete($"{Project}/db/old");
        Assert.That(Merge("db"), Is.Empty);
        File.WriteAllText($"{Project}/db/rows", "the developer's");
        Assert.That(Merge(), Is.Empty, "the volume remembers it");
        Assert.That(Directory.GetFiles($"{Content}/db").Order().Select(File.ReadAllText), Is.EqualTo(["1", "the swarm's"]));
    }

    [Test]
    public void A_volume_whose_files_no_task_would_see_is_refused([Values("PG_VERSION", "project-state")] string name)
    {
        File.WriteAllText(_folder[$"volume/{name}"], "17");
        using var place = new PlaceFolder(_folder["volume"]);
        Assert.That(place.ReadState, Throws.TypeOf<InvalidDataException>().With.Message.Contains("import"));
    }

    [Test]
    public void A_tasks_write_shows()
    {
        File.WriteAllText($"{Project}/a", "1");
        Merge();
        using var place = new PlaceFolder(_folder["volume"]);
        Assert.That(PlaceStates.Written(place.ReadState(), place), Is.Empty);
        File.WriteAllText($"{Content}/b", "");
        Assert.That(PlaceStates.Written(place.ReadState(), place), Is.EqualTo(["b"]));
    }

    [Test]
    public void A_write_after_the_merge_was_planned_stays([Values("changed", "added", "removed", "")] string name)
    {
        TwoVersions(isFile: name == "");
        var hasWritten = false;
        var conflicts = Merge(path =>
        {
            if (path == name && !hasWritten)
            {
                File.WriteAllText(Path.Join(Content, name), "the task's");
                hasWritten = true;
            }
        });
        Assert.That(File.ReadAllText(Path.Join(Content, name)), Is.EqualTo("the task's"));
        Assert.That(conflicts, name == "removed" ? Is.Empty : Is.EqualTo([name]));
    }

    [Test]
    public void After_a_power_cut_either_version_can_be_merged([Values] bool isFile, [Values] bool goesBack, [Range(0, 4)] int step)
    {
        TwoVersions(isFile);
        var left = isFile ? step % 2 : step;
        Assert.That(() => Merge(_ => ObjectDisposedException.ThrowIf(left-- == 0, this)), Throws.TypeOf<ObjectDisposedException>());
        if (isFile)
        {
            File.WriteAllText(Content, "torn");
        }

        if (goesBack)
        {
            WriteVersion(isFile, "one", "removed");
        }

        Assert.That(Merge(), Is.Empty);
        Assert.That(Files(Content), Is.EquivalentTo(Files(Project)));
        Assert.That(Directory.Exists($"{_volume}/{PlaceNames.Rescued}"), Is.EqualTo(isFile));
    }

    [Test]
    public void A_write_that_a_power_cut_finds_out_of_its_place_is_rescued([Values("changed", "removed")] string name)
    {
        TwoVersions(isFile: false);
        var calls = 0;
        Assert.That(() => Merge(WriteAndCut), Throws.TypeOf<ObjectDisposedException>());
        Merge();
        Assert.That(Files($"{_volume}/{PlaceNames.Rescued}").Values, Is.EqualTo(["the task's"]));

        void WriteAndCut(string path)
        {
            if (path == name)
            {
                ObjectDisposedException.ThrowIf(++calls == 2, this);
                File.WriteAllText($"{Content}/{name}", "the task's");
            }
        }
    }

    [Test]
    [Category("Kernel")]
    public void On_a_full_disk_a_file_keeps_its_content([Values] bool isFile, [Values(600, 2000)] int kibibytes)
    {
        Run("mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", _volume);
        try
        {
            TwoVersions(isFile);
            var name = isFile ? "" : "changed";
            File.WriteAllText(Path.Join(Project, name), new string('x', (isFile ? 1 : 2) * kibibytes << 10));
            Assert.That(() => Merge(), Throws.InstanceOf<IOException>());
            Assert.That(Files(Content).Values, Is.All.EqualTo("one"));
            Assert.That(Engine.DiskSpace.Of(_volume).AvailableBytes, Is.GreaterThan(900 << 10));
            Run("mount", "-o", "remount,size=16m", _volume);
            Assert.That(Merge(), Is.Empty);
            Assert.That(Files(Content), Is.EquivalentTo(Files(Project)));
        }
        finally
        {
            Run("umount", "--lazy", _volume);
        }

        static void Run(string program, params string[] arguments) =>
            ChildProgram.OutputOfAsync(new(program, arguments), reason => new IOException(reason), default).GetAwaiter().GetResult();
    }

    /// <summary>The files and links, each with what it says.</summary>
    private static Dictionary<string, string> Files(string root) => Trees.ManifestOf(root).Entries.Where(entry => entry.Kind != Kind.Folder)
        .ToDictionary(entry => entry.Path, entry => entry.Kind == Kind.Link ? "link" : File.ReadAllText(Path.Join(root, entry.Path)));

    private static string Show(Dictionary<string, string> files) => string.Join(' ', files);

    private void Change(string root, Random random)
    {
        var path = s_paths[random.Next(s_paths.Length)];
        var parts = path.Split('/');
        foreach (var above in Enumerable.Range(1, parts.Length - 1).Select(count => $"{root}/{string.Join('/', parts[..count])}"))
        {
            if (FileNodes.TryReadLink(above) is not null || File.Exists(above))
            {
                FileTree.Remove(above);
            }

            Directory.CreateDirectory(above);
        }

        FileTree.Remove($"{root}/{path}");
        switch (random.Next(6))
        {
            case 0:
                Directory.CreateDirectory($"{root}/{path}");
                break;
            case 1:
                File.CreateSymbolicLink($"{root}/{path}", _folder["outside"]);
                break;
            case > 2:
                File.WriteAllText($"{root}/{path}", $"{random.Next(3)}");
                break;
        }
    }

    /// <summary>Merges a first version, and leaves a second one in the project.</summary>
    private void TwoVersions(bool isFile)
    {
        WriteVersion(isFile, "one", "removed");
        Merge();
        WriteVersion(isFile, "two", "added");
    }

    private void WriteVersion(bool isFile, string text, string other)
    {
        FileTree.Remove(Project);
        if (!isFile)
        {
            File.WriteAllText($"{Directory.CreateDirectory(Project)}/{other}", text);
        }

        File.WriteAllText(isFile ? Project : $"{Project}/changed", text);
    }

    private List<string> Merge(params string[] data) => Merge(_ => { }, data);

    private List<string> Merge(Action<string> beforeStep, params string[] data)
    {
        var manifest = Trees.ManifestOf(Project);
        manifest.DataPaths.AddRange(data);
        manifest.Sequence = _sequence;
        var (store, files) = (new FileSetStore(_folder["files"], TimeProvider.System), FileSet.Of("shop", manifest));
        store.AddAsync(files, Trees.ArchiveOf(manifest, Project)).GetAwaiter().GetResult();
        using var place = new PlaceFolder(_volume);
        try
        {
            new PlaceUpdate(place, "volume", "web", files, NullLogger.Instance) { BeforeStep = beforeStep }.Run(store);
            return [];
        }
        catch (MergeConflictException conflict)
        {
            return [.. conflict.Paths];
        }
    }
}
