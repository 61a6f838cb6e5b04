using SwarmNet.EngineApi.Http;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Server;

[TestFixture]
internal sealed class ForwardedVersionTests
{
    [TestCase("/v1.48/services/create", "/v1.47/services/create")]
    [TestCase("/v1.52/nodes/a/update", "/v1.47/nodes/a/update")]
    [TestCase("/v1.41/services/create", "/v1.41/services/create")]
    [TestCase("/v1.99/services/create", "/v1.99/services/create")]
    [TestCase("/services/create", "/services/create")]
    public void An_earlier_manager_gets_a_version_that_it_answers(string path, string expected)
    {
        for (var level = FeatureLevel.First; level < FeatureLevel.Volumes; level++)
        {
            Assert.That(ForwardedVersion.PathFor(path, [NodeOf(FeatureLevel.Current, true), NodeOf(level, true)]), Is.EqualTo(expected));
        }
    }

    [Test]
    public void An_earlier_worker_changes_nothing() => Assert.That(
        ForwardedVersion.PathFor("/v1.52/services/create", [NodeOf(FeatureLevel.Current, true), NodeOf(FeatureLevel.First, false)]),
        Is.EqualTo("/v1.52/services/create"));

    private static Node NodeOf(uint level, bool isManager) =>
        new() { Description = new NodeDescription { FeatureLevel = level }, ManagerStatus = isManager ? new ManagerStatus() : null };
}
