using System.Formats.Tar;
using SwarmNet.Cli.Commands;
using SwarmNet.Features.Builds;

namespace SwarmNet.Cli.Tests;

public sealed class BuildContextTests
{
    [TestCase("*.md", "a.md", true)]
    [TestCase("*.md", "docs/a.md", false)]
    [TestCase("**/*.md", "a.md", true)]
    [TestCase("**/*.md", "docs/x/a.md", true)]
    [TestCase("**.md", "docs/a.md", true)]
    [TestCase("a/**/z", "a/z", true)]
    [TestCase("a/**", "a", false)]
    [TestCase(" /./out/ ", "out/deep/file", true)]
    [TestCase("out", "outer", false)]
    [TestCase("a?[0-9]", "ab1", true)]
    [TestCase("a[^0-9]", "a1", false)]
    [TestCase(@"a\*+(b)", "a*+(b)", true)]
    [TestCase("#a", "#a", false)]
    [TestCase("*\n! keep", "keep/a", false)]
    [TestCase("!a\n*", "a", true)]
    public void Patterns_mean_what_they_mean_in_Docker(string patterns, string path, bool isIgnored) =>
        Assert.That(new IgnoreRules(patterns.Split('\n')).Ignores(path), Is.EqualTo(isIgnored));

    [TestCase("!")]
    [TestCase("a[")]
    public void A_bad_pattern_is_refused(string pattern) =>
        Assert.That(() => new IgnoreRules([pattern]), Throws.Exception.Message.Contains(".dockerignore"));

    [Test]
    public void A_Dockerfile_on_the_input_becomes_an_archive_and_an_archive_stays_as_it_is()
    {
        using MemoryStream once = new(), twice = new();

        BuildFolder.WriteInput(new MemoryStream("FROM a"u8.ToArray()), once);
        BuildFolder.WriteInput(new MemoryStream(once.ToArray()), twice);

        Assert.That(twice.ToArray(), Is.EqualTo(once.ToArray()));
        using var reader = new TarReader(new MemoryStream(once.ToArray()));
        Assert.That(reader.GetNextEntry() is { Name: "Dockerfile", Length: 6 });
    }

    [Test]
    public void Ignored_files_stay_on_the_client_and_an_ignored_Dockerfile_is_sent_all_the_same()
    {
        var folder = Directory.CreateTempSubdirectory().FullName;
        try
        {
            Directory.CreateDirectory($"{folder}/out");
            foreach (var name in (string[])["Dockerfile", "a", "out/keep", "out/drop"])
            {
                File.WriteAllText($"{folder}/{name}", name);
            }

            File.WriteAllText($"{folder}/.dockerignore", "Dockerfile\nout\n!out/keep\n");
            var context = new BuildFolder(folder, "", () => Stream.Null);
            using var archive = new MemoryStream();

            context.Write(archive);

            archive.Position = 0;
            using var reader = new TarReader(archive);
            var names = new HashSet<string>();
            while (reader.GetNextEntry() is { } entry)
            {
                names.Add(entry.Name);
            }

            Assert.That(names, Is.EquivalentTo(new[] { ".dockerignore", "a", "out/", "out/keep", context.Dockerfile }));
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}
