using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Engine.Volumes;
using SwarmNet.Features.Projects;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Projects;

/// <summary>Which containers a node may create while their predecessors still write.</summary>
public sealed class FilledVolumesTests
{
    private string _folder = "";

    [SetUp]
    public void SetUp() => _folder = Directory.CreateTempSubdirectory("swarmnet-filled-").FullName;

    [TearDown]
    public void TearDown() => Directory.Delete(_folder, recursive: true);

    [TestCase("rows.1", true)]
    [TestCase("rows.{{.Task.Slot}}", true)]
    [TestCase("rows.1/file", true)]
    [TestCase("rows.1/empty", false)]
    [TestCase("rows.1/missing", false)]
    [TestCase("empty", false)]
    [TestCase("missing", false)]
    [TestCase("{{.Node.ID}}", false)]
    public void Only_a_volume_with_content_is_left_alone(string source, bool expected)
    {
        var volumes = new VolumeStore(_folder, TimeProvider.System, NullLogger.Instance);
        volumes.Ensure("empty", new Dictionary<string, string>(), "", fill: null);
        var rows = volumes.Ensure("rows.1", new Dictionary<string, string>(), "", fill: null).Path;
        Directory.CreateDirectory(Path.Combine(rows, "empty"));
        File.WriteAllText(Path.Combine(rows, "file"), "");

        var task = new SwarmTask { Slot = 1, Spec = SimProject.Service("db", source).Task };
        Assert.That(FilledVolumes.AreAllOf(task, volumes), Is.EqualTo(expected));
    }
}
