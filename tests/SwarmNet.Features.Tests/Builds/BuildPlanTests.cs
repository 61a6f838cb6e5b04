using SwarmNet.EngineApi;
using SwarmNet.Features.Builds;
using Version = System.Version;

namespace SwarmNet.Features.Tests.Builds;

public sealed class BuildPlanTests
{
    [TestCase("from busybox\nRUN x", "busybox")]
    [TestCase("FROM scratch\r\nCOPY a b\r\n", "")]
    [TestCase("\uFEFFFROM \\\n# note\n\n  a:1 \\\n as b", "a:1")]
    [TestCase("# escape=`\nFROM `\n a\nRUN c:\\\nFROM b", "b")]
    [TestCase("ARG V=1 GIVEN=no\nARG N=\"a:$V\"\nFROM ${N}-$GIVEN", "a:1-yes")]
    [TestCase("FROM a:${GIVEN:-undeclared}-$TARGETOS", "a:undeclared-linux")]
    [TestCase("FROM a AS One\nFROM unused\nFROM one", "a")]
    [TestCase("FROM a\nFROM b\nCOPY --from=0 x y", "b a")]
    [TestCase("FROM a AS a\nCOPY --chown=1 --from=\"c\" x --from=y", "a c")]
    [TestCase("FROM a\nRUN --mount=type=bind,from=b,target=/b ls  é", "a b")]
    [TestCase("FROM a\nRUN python3 <<'END'\nfrom os import path\nEND", "a")]
    [TestCase("FROM a\nRUN echo $((1 << 2)) '<<no' && cat <<< word", "a")]
    public async Task Only_the_images_of_needed_stages_are_used(string dockerfile, string images) =>
        Assert.That(string.Join(' ', (await PlanAsync(dockerfile)).ImageNames), Is.EqualTo(images));

    [Test]
    public async Task Stages_after_the_target_need_no_image() =>
        Assert.That((await PlanAsync("FROM a AS one\nFROM b", "ONE")).ImageNames.Single(), Is.EqualTo("a"));

    [TestCase("RUN x", "", "the Dockerfile has no FROM instruction")]
    [TestCase("FROM a", "b", "target stage \"b\" could not be found")]
    [TestCase("\nFROM a b", "", "dockerfile parse error on line 2: FROM requires either one or three arguments")]
    [TestCase("FROM $UNSET", "", "dockerfile parse error on line 1: base name ($UNSET) should not be blank")]
    [TestCase("FROM a\nCOPY --from=0 x y", "", "invalid from flag value 0: index out of bounds")]
    [TestCase("FROM a\nARG", "", "dockerfile parse error on line 2: ARG requires at least one argument")]
    [TestCase("FROM a\nLABEL =", "", "dockerfile parse error on line 2: LABEL names can not be blank")]
    [TestCase("FROM a\n\nrnu a", "", "dockerfile parse error on line 3: unknown instruction: RNU")]
    [TestCase("FROM a\nRUN <<END\ntrue", "", "dockerfile parse error on line 2: unterminated heredoc")]
    [TestCase("FROM a\nRUN --mount=type=secret,id=x,required true", "", "dockerfile parse error on line 2: secret x: not found")]
    [TestCase("FROM a\nADD --checksum=sha256:0 https://example.test/a b", "", "dockerfile parse error on line 2: invalid checksum")]
    [TestCase("FROM a\nADD --checksum=sha256:0 a b", "", "dockerfile parse error on line 2: --checksum applies only to")]
    public void A_mistake_is_named(string dockerfile, string target, string message) =>
        Assert.That(() => PlanAsync(dockerfile, target), Throws.TypeOf<ApiException>().With.Message.StartsWith(message));

    [TestCase("ADD --chmod=u+x a b", "ADD --chmod=u+x on line 2 needs BuildKit", true)]
    [TestCase("ADD --exclude=x a b", "ADD --exclude on line 2 needs BuildKit or buildah 1.38", true)]
    [TestCase("ADD --unpack https://example.test/a b", "ADD --unpack on line 2 needs BuildKit", true)]
    [TestCase("ADD https://example.test/a.git#v1 b", "ADD of a Git repository on line 2 needs BuildKit or buildah 1.38", false)]
    [TestCase("ADD --chown=1 a.tar.gz b", "ADD --chown of an archive on line 2 needs BuildKit", false)]
    [TestCase("RUN --mount=type=ssh,required true", "RUN --mount=type=ssh on line 2 needs BuildKit", true)]
    [TestCase("RUN --mount=type=cache,from=b,target=/c true", "RUN --mount=type=cache with from on line 2 needs BuildKit", false)]
    public async Task A_form_without_an_equivalent_is_named_with_its_line(string step, string message, bool isRefused)
    {
        var form = (await PlanAsync($"FROM a\n{step}")).Unsupported.Single();

        Assert.That((form.ToString(), form.Effect is null), Is.EqualTo((message, isRefused)));
    }

    [Test]
    public async Task The_configuration_has_what_buildah_would_lose_and_no_argument()
    {
        var plan = await PlanAsync("""
            FROM scratch
            ARG GIVEN
            EXPOSE 53 53/UDP 80-81
            HEALTHCHECK --start-interval=1s CMD true
            SHELL ["bash", "-c"]
            CMD run $GIVEN
            """);

        var config = plan.Stages[^1].Config;
        Assert.That(string.Join(' ', config.ExposedPorts!.Keys), Is.EqualTo("53/tcp 53/udp 80/tcp 81/tcp"));
        Assert.That(config.Healthcheck!.StartInterval, Is.EqualTo(1_000_000_000));
        Assert.That(string.Join('|', config.Cmd!), Is.EqualTo("bash|-c|run $GIVEN"));
        Assert.That(config.Env!.Single(), Does.StartWith("PATH="));
    }

    // Docker 28's results for a folder with the mode 700, and for files with 640 and 4710.
    [TestCase("+x", "711 751 4711")]
    [TestCase("+t", "1700 1640 5710")]
    [TestCase("=r", "444 444 444")]
    [TestCase("o=", "700 640 4710")]
    [TestCase("a+X", "711 640 4711")]
    [TestCase("a-X", "600 640 4600")]
    [TestCase("g=u", "770 660 4770")]
    [TestCase("g+w-r", "720 620 4730")]
    [TestCase("u-x+X", "700 640 4710")]
    [TestCase("u+s,o+t", "4700 4640 4710")]
    [TestCase("u=rwX,go=rX", "755 644 755")]
    public void A_symbolic_mode_is_applied_as_in_Docker(string text, string results)
    {
        var modes = "40700 100640 104710".Split(' ').Select(mode => SymbolicMode.Parse(text)!.Apply(Convert.ToUInt16(mode, 8)) & 0xFFF);

        Assert.That(string.Join(' ', modes.Select(mode => Convert.ToString(mode, 8))), Is.EqualTo(results));
    }

    [Test]
    public void An_old_buildah_is_refused()
    {
        Assert.That(BuildahVersion.Parse("buildah version 1.39.3 (image-spec 1.1.0)"), Is.EqualTo(new Version(1, 39, 3)));
        Assert.That(() => BuildahVersion.Parse("buildah version 1.23.1"), Throws.Exception.Message.Contains("has 1.23.1: upgrade it"));
    }

    [Test]
    public void Steps_get_no_SELinux_label() => Assert.That(Buildah.Settings, Does.Match(@"\[containers\]\n(\w.*\n)*label = false\n"));

    private static Task<BuildPlan> PlanAsync(string dockerfile, string target = "") => BuildPlan.MakeAsync(
        dockerfile, new NodeBuildRequest { Target = target, Arguments = new Dictionary<string, string> { ["GIVEN"] = "yes" } },
        resolve: null);
}
