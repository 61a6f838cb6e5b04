using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Objects;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Tests;

public sealed class SourceKeyTests
{
    [TestCase("COPY src /", "src/a", true)]
    [TestCase("COPY src /", "compose.yaml", false)]
    [TestCase("COPY s*/ /", "second/new", true)]
    [TestCase("COPY link/a /", "src/a", true)]
    [TestCase("COPY src${OF_THE_BASE} /", "src2/a", true)]
    [TestCase("RUN --mount=source=src,target=in true", "src/a", true)]
    [TestCase("RUN --mount=target=. true", "compose.yaml", true)]
    [TestCase("COPY . /", ".env", false)]
    [TestCase("COPY . /", ".git/index", false)]
    [TestCase("COPY . /", ".git/refs/heads/main", true)]
    [TestCase("COPY . /", ".git/refs/tags/v1", true)]
    public void Two_clones_differ_only_by_what_the_build_reads(string step, string changed, bool differs) =>
        Assert.That(KeyOf(step, changed) != KeyOf(step, null), Is.EqualTo(differs));

    [Test]
    public void A_download_may_change_at_any_time() => Assert.That(KeyOf("ADD https://example.test/a /", null), Is.Null);

    [TestCase("", 0, false, false)]
    [TestCase("same", 9, false, false)]
    [TestCase("other", 1, false, true)]
    [TestCase("other", 1, true, false)]
    [TestCase("other", 9, true, true)]
    public void Another_base_image_is_a_change_unless_it_is_an_older_pull(string digest, int created, bool isPulled, bool isChange) =>
        Assert.That(new BaseVersion(digest, created) { IsFromRegistry = isPulled }.Replaces(new("same", 5)), Is.EqualTo(isChange));

    [TestCase("aarch64 x86_64 aarch64", "linux/arm64")]
    [TestCase("aarch64 x86_64", "linux/amd64")]
    [TestCase("", "linux/amd64")]
    public void Buildx_builds_for_most_nodes(string architectures, string platform)
    {
        var nodes = architectures.Split(' ')
            .Select(name => Json.Parse($$"""{"Description": {"Platform": {"Architecture": "{{name}}"} } }""").Read<EngineNode>());

        Assert.That(BuildxBuilder.PlatformOf([.. nodes], "x86_64"), Is.EqualTo(platform));
    }

    private static string? KeyOf(string step, string? changed)
    {
        var folder = Directory.CreateTempSubdirectory().FullName;
        try
        {
            Write("Dockerfile", $"FROM base\n{step}");
            Write("Dockerfile.dockerignore", ".env");
            Write(".git/HEAD", "ref: refs/heads/main\n");
            Write(".git/packed-refs", "1234 refs/heads/main\n");
            Write("src/a", "a");
            File.CreateSymbolicLink($"{folder}/link", "src");
            if (changed is not null)
            {
                Write(changed, "changed");
            }

            return SourceKey.Of(new(new StackBuild("app", folder), new BuildFolder(folder, "", () => Stream.Null)), ofAllFiles: false);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }

        void Write(string name, string text)
        {
            Directory.CreateDirectory(Path.GetDirectoryName($"{folder}/{name}")!);
            File.WriteAllText($"{folder}/{name}", text);
        }
    }
}
