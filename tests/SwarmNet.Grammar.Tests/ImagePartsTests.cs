namespace SwarmNet.Grammar.Tests;

public sealed class ImagePartsTests
{
    private const string Hex = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

    [TestCase("busybox", "docker.io library/busybox busybox  ")]
    [TestCase("index.docker.io/library/busybox:1", "docker.io library/busybox busybox 1 ")]
    [TestCase("docker.io/library/a/b", "docker.io library/a/b library/a/b  ")]
    [TestCase("a__b/c--d.e", "docker.io a__b/c--d.e a__b/c--d.e  ")]
    [TestCase("localhost:5000", "docker.io library/localhost localhost 5000 ")]
    [TestCase("localhost/web", "localhost web localhost/web  ")]
    [TestCase("Host:5000/web:T.1@sha256:" + Hex, "Host:5000 web Host:5000/web T.1 sha256:" + Hex)]
    [TestCase("[fd77::1]:5000/web", "[fd77::1]:5000 web [fd77::1]:5000/web  ")]
    [TestCase("[::1]/a/b:2", "[::1] a/b [::1]/a/b 2 ")]
    public void A_reference_has_its_parts(string text, string expected)
    {
        Assert.That((ImageParts.TryParse(text, out var image, out _), ImageParts.IsPullable(text)), Is.EqualTo((true, true)));
        Assert.That($"{image.Domain} {image.Path} {image.FamiliarName} {image.Tag} {image.Digest}", Is.EqualTo(expected));
    }

    [Test]
    public void Anything_else_is_refused_but_can_be_split(
        [Values("", "a:", "a@", "a:b:c", "/a", "a//b", "a___b", "a\n", "[::1]", "[fe80::1%lo]/a", "-a.b/c", "a@sha256:12", "a.b/C")]
        string text)
    {
        Assert.That((ImageParts.TryParse(text, out _, out var error), ImageParts.IsPullable(text)), Is.EqualTo((false, false)));
        Assert.That(error, Does.StartWith("invalid reference format"));
        Assert.That(ImageParts.Split(text).ToString(), Is.EqualTo(text));
    }

    [Test]
    public void Some_names_are_valid_on_one_host_only([Values(Hex, "Local/app")] string text) =>
        Assert.That((ImageParts.TryParse(text, out _, out _), ImageParts.IsPullable(text)), Is.EqualTo((true, false)));

    [TestCase(255, 128, true)]
    [TestCase(256, 1, false)]
    [TestCase(1, 129, false)]
    public void Name_and_tag_are_bounded(int name, int tag, bool isValid) =>
        Assert.That(ImageParts.TryParse($"{new string('x', name)}:{new string('t', tag)}", out _, out _), Is.EqualTo(isValid));
}
