using SwarmNet.Engine.Containers;

namespace SwarmNet.Docs.Tests;

public sealed class EngineFolderTests
{
    [Test]
    public void Relative_folders_become_absolute_because_shims_have_another_working_directory()
    {
        ContainerEngineOptions options = new() { StateFolder = "state", RunFolder = "run" };

        Assert.That((options.StateFolder, options.RunFolder), Is.EqualTo((Path.GetFullPath("state"), Path.GetFullPath("run"))));
    }
}
