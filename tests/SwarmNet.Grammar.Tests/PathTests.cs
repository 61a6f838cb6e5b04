namespace SwarmNet.Grammar.Tests;

public sealed class PathTests
{
    [TestCase("", "/a")]
    [TestCase("b//c/./", "/a/b/c/")]
    [TestCase("../../..", "/")]
    [TestCase(@"/b\c/d./e/..", @"/b\c/d.")]
    public void A_path_of_a_container_is_the_same_on_every_system(string path, string full) =>
        Assert.That(UnixPath.Full(path, "/a"), Is.EqualTo(full));

    [TestCase("v:/data", "v", "v")]
    [TestCase("v:/data:ro", "v", "v")]
    [TestCase(@"C:\src:/data", "C", @"C:\src")]
    public void Only_Windows_has_drives_in_a_mount(string text, string source, string onWindows) =>
        Assert.That(VolumeSpec.Parse(text).Source, Is.EqualTo(OperatingSystem.IsWindows() ? onWindows : source));
}
