using SwarmNet.EngineApi.Tests.Support;

namespace SwarmNet.EngineApi.Tests.Server;

public sealed class NetworkNameTests
{
    [Test]
    public async Task A_name_may_look_like_the_beginning_of_the_id_of_a_network_of_this_host()
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        Assert.That((await engine.SendAsync("GET", "/networks/bb")).Body, Does.Contain("\"Name\":\"host\""));
        Assert.That((await engine.SendAsync("POST", "/networks/create", """{"Name":"bb","Driver":"overlay"}""")).Status, Is.EqualTo(201));
        Assert.That((await engine.SendAsync("GET", "/networks/bb")).Body, Does.Contain("\"Name\":\"bb\""));
        Assert.That((await engine.SendAsync("DELETE", "/networks/bb")).Status, Is.EqualTo(204));
        Assert.That(engine.Store.View.Networks.FindByName("bb"), Is.Null);
    }
}
