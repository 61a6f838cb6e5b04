namespace SwarmNet.Protocol.Tests;

public sealed class ImageSharingTests
{
    [TestCase("web", "docker.io/library/web:latest", true)]
    [TestCase("index.docker.io/team/web:1", "team/web:1", true)]
    [TestCase("host:5000/web", "host:5000/web:latest", true)]
    [TestCase("web:1@sha256:aa", "web@sha256:aa", true)]
    [TestCase("web:1@sha256:aa", "web:1", false)]
    [TestCase("web:1", "web:2", false)]
    public void Spellings_of_one_name_have_one_key(string one, string other, bool isSame) =>
        Assert.That(ImageSharing.KeyOf(one) == ImageSharing.KeyOf(other), Is.EqualTo(isSame));
}
