using System.Text;
using SwarmNet.Features.Builds;

namespace SwarmNet.Features.Tests.Builds;

public sealed class BaseImagesTests
{
    [TestCase("from busybox\nRUN x", "FROM <busybox>\nRUN x")]
    [TestCase("FROM scratch\r\nCOPY a b\r\n", "FROM scratch\nCOPY a b\r\n")]
    [TestCase("\uFEFFFROM \\\n# note\n\n  a:1 \\\n as b", "FROM <a:1> AS b\n\n\n\n")]
    [TestCase("# escape=`\nFROM `\n a\nRUN c:\\\nFROM b", "# escape=`\nFROM `\n a\nRUN c:\\\nFROM <b>")]
    [TestCase("ARG V=1 GIVEN=no\nARG N=\"a:$V\"\nFROM ${N}-$GIVEN", "ARG V=1 GIVEN=no\nARG N=\"a:$V\"\nFROM <a:1-yes>")]
    [TestCase("FROM a:${GIVEN:-undeclared}-$TARGETOS", "FROM <a:undeclared-linux>")]
    [TestCase("FROM --platform=linux/arm64 a", "FROM --platform=linux/arm64 <a linux/arm64>")]
    [TestCase("FROM a AS One\nFROM unused\nFROM one", "FROM <a> AS One\nFROM unused\nFROM One")]
    [TestCase("FROM a\nFROM b\nCOPY --from=0 x y", "FROM <a>\nFROM <b>\nCOPY --from=0 x y")]
    [TestCase("FROM a AS a\nCOPY --chown=1 --from=a x --from=y", "FROM <a> AS a\nCOPY --chown=1 --from=<a> x --from=y")]
    [TestCase("FROM a\nRUN --mount=type=bind,from=b,target=/b ls  é", "FROM <a>\nRUN --mount=type=bind,from=<b>,target=/b ls  é")]
    [TestCase("FROM a\nRUN python3 <<'END'\nfrom os import path\nEND", "FROM <a>\nRUN python3 <<'END'\nfrom os import path\nEND")]
    public async Task Images_become_IDs_and_everything_else_stays(string dockerfile, string expected) =>
        Assert.That(await PinAsync(dockerfile), Is.EqualTo(expected));

    [Test]
    public async Task Stages_after_the_target_need_no_image() =>
        Assert.That(await PinAsync("FROM a AS one\nFROM b", "one"), Is.EqualTo("FROM <a> AS one\nFROM b"));

    [TestCase("RUN x", "", "the Dockerfile has no FROM instruction")]
    [TestCase("FROM a", "b", "target stage \"b\" could not be found")]
    [TestCase("\nFROM a b", "", "dockerfile parse error on line 2: FROM requires either one or three arguments")]
    [TestCase("FROM $UNSET", "", "dockerfile parse error on line 1: base name ($UNSET) should not be blank")]
    [TestCase("FROM a\nCOPY --from=0 x y", "", "invalid from flag value 0: index out of bounds")]
    [TestCase("FROM a\nARG", "", "dockerfile parse error on line 2: ARG requires at least one argument")]
    [TestCase("FROM a\nLABEL =", "", "dockerfile parse error on line 2: LABEL names can not be blank")]
    public void A_mistake_is_named(string dockerfile, string target, string message) =>
        Assert.That(() => PinAsync(dockerfile, target), Throws.TypeOf<ApiException>().With.Message.EqualTo(message));

    [Test]
    public void The_rewriter_spells_steps_as_buildah_needs_them_and_finds_the_parent()
    {
        var steps = new DockerfileRewriter(
            "FROM a AS one\nRUN []\nEXPOSE 53/UDP 80\nFROM one AS Two\nFROM b"u8.ToArray(),
            new BuildRequest { Target = "tWO" },
            new Dictionary<string, BaseImage> { ["a"] = new([], HasTriggers: false, HasTwin: false) { Id = "id-a" } },
            "unique");

        Assert.That(Encoding.UTF8.GetString(steps.Dockerfile), Is.EqualTo("FROM a AS one\n\nEXPOSE 53/udp 80\nFROM one AS Two\nFROM b"));
        Assert.That((steps.Target, steps.ParentId), Is.EqualTo(("Two", "id-a")));
    }

    [TestCase("ARG HTTP_PROXY=", true)]
    [TestCase("ARG OTHER=", false)]
    public void A_proxy_is_part_of_a_steps_cache_key_only_if_it_is_declared(string declaration, bool isPart)
    {
        Assert.That(Rewritten("one") != Rewritten("two"), Is.EqualTo(isPart));

        string Rewritten(string proxy) => Encoding.UTF8.GetString(new DockerfileRewriter(
            Encoding.UTF8.GetBytes($"FROM a\n{declaration}\nRUN env"),
            new BuildRequest { Arguments = new Dictionary<string, string> { ["HTTP_PROXY"] = proxy } },
            new Dictionary<string, BaseImage>(),
            "unique").Dockerfile);
    }

    [TestCase("Unknown instruction: \"RNU\" &imagebuilder.Step{}", "dockerfile parse error on line 3: unknown instruction: RNU")]
    [TestCase("exit status 1", "exit status 1")]
    public void An_unknown_instruction_is_reported_with_its_line(string error, string explained)
    {
        var steps = new DockerfileRewriter("FROM scratch\n\nrnu a"u8.ToArray(), new(), new Dictionary<string, BaseImage>(), "unique");

        Assert.That(steps.Explain(error), Is.EqualTo(explained));
    }

    private static async Task<string> PinAsync(string dockerfile, string target = "") => Encoding.UTF8.GetString(await BaseImages.PinAsync(
        Encoding.UTF8.GetBytes(dockerfile),
        new BuildRequest { Target = target, Arguments = new Dictionary<string, string> { ["GIVEN"] = "yes" } },
        (name, platform) => Task.FromResult(platform is null ? $"<{name}>" : $"<{name} {platform}>")));
}
