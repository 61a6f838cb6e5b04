using SwarmNet.Engine.Images;

namespace SwarmNet.Engine.Tests.Images;

public class ImageChangesTests
{
    private static readonly ImageConfig s_base = new() { Env = ["A=1", "E="], WorkingDir = "/srv", Cmd = ["old"] };

    [TestCase("ENV A=2:$A", "A=2:1|E=")]
    [TestCase("env A=2 B=${A}x", "A=2|E=|B=1x")]
    [TestCase("ENV A=2\nENV B=$A", "A=2|E=|B=2")]
    [TestCase("ENV\tB two  words $A", "A=1|E=|B=two  words 1")]
    [TestCase("ENV B='$A b' \\\n C=\"\\\"$A\\x\" D=a\\ \\$A", "A=1|E=|B=$A b|C=\"1\\x|D=a $A")]
    [TestCase("ENV B=${E:-x}${E-y}${U-z}${A:+$A}${U+no}$U$", "A=1|E=|B=xz1$")]
    public void Variables_are_expanded_and_replaced(string change, string expected) =>
        Assert.That(string.Join('|', Apply(change).Env!), Is.EqualTo(expected));

    [Test]
    public void Other_instructions_work_as_in_a_Dockerfile()
    {
        var config = Apply(
            "WORKDIR app/$A/", "EXPOSE 8$A-82/UDP", "USER u$A", "ENTRYPOINT [\"$A\"]", "ONBUILD RUN x",
            "HEALTHCHECK --interval=2s --retries=3 CMD curl $A");
        Assert.That((config.WorkingDir, config.User, config.Entrypoint![0], config.OnBuild![0]),
            Is.EqualTo(("/srv/app/1", "u1", "$A", "RUN x")));
        Assert.That(config.ExposedPorts!.Keys, Is.EqualTo(new[] { "81/udp", "82/udp" }));
        Assert.That(config.Healthcheck!.Test, Is.EqualTo(new[] { "CMD-SHELL", "curl $A" }));
        Assert.That((config.Healthcheck.Interval, config.Healthcheck.Retries), Is.EqualTo((2_000_000_000L, 3)));
        Assert.That(ImageChanges.Merge(config, s_base).Cmd, Is.Null, "a new entry point drops the old command");
    }

    [TestCase("ENV A")]
    [TestCase("ENV A=\"open")]
    [TestCase("ENV A=${U:?}")]
    [TestCase("ENV A=${A")]
    [TestCase("EXPOSE http")]
    [TestCase("STOPSIGNAL NOPE")]
    [TestCase("HEALTHCHECK --interval=soon CMD x")]
    public void A_malformed_change_is_refused(string change) =>
        Assert.That(() => Apply(change), Throws.TypeOf<ImageException>().With.Message.Contains(change));

    [Test]
    public void Expansion_is_bounded() =>
        Assert.That(() => Apply([.. Enumerable.Repeat("ENV A=$A$A", 40)]), Throws.TypeOf<ImageException>().With.Message.Contains("1 MiB"));

    private static ImageConfig Apply(params string[] changes) => ImageChanges.Apply(s_base, changes, ImageStore.IsSignal);
}
