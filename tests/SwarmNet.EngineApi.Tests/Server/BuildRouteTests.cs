using SwarmNet.EngineApi.Tests.Support;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>The options of <c>POST /build</c>. Builds themselves need buildah and are in the whole-host tests.</summary>
public sealed class BuildRouteTests
{
    private const string NoBuilder = "this engine builds no images";

    [Test]
    public async Task An_option_that_cannot_be_honoured_is_refused_and_the_empty_values_of_clients_are_not()
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        foreach (var (query, message) in new[]
        {
            ("version=3", "it is 1 or 2"),
            ("version=2&session=a&buildid=b", "it needs BuildKit"),
            ("version=2&session=a", NoBuilder),
            ("outputs=[{}]", "it needs BuildKit"),
            ("remote=context.tar", "download or clone the context"),
            ("cachefrom=[1]", "build cache only"),
            ("cgroupparent=a", "cgroup-parent"),
            ("isolation=hyperv", "Windows only"),
            ("squash=1", "multi-stage"),
            ("memory=1g", "must be an integer"),
            ("buildargs={", "error reading buildargs"),
            ("labels={%22a=b%22:%22c%22}", "error reading labels"),
            ("ulimits=7", "cannot unmarshal"),
            ("extrahosts=db:nowhere", "invalid IP address"),
            ("platform=a/b/c/d", "invalid"),
            ("version=1&cachefrom=null&outputs=[]&isolation=&squash=False&memory=0&ulimits=null&labels=null&rm=0", NoBuilder),
            ("buildargs={%22unset%22:null}", NoBuilder),
        })
        {
            var answer = await engine.SendAsync("POST", "/v1.47/build?" + query);

            Assert.That(answer.Body, Does.Contain(message), query);
            Assert.That(answer.Status, Is.EqualTo(message == NoBuilder ? 501 : 400), query);
        }
    }
}
