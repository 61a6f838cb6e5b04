using Google.Protobuf;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Planning;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Files;

namespace SwarmNet.Features.Tests.Deployments;

/// <summary>A deployment gives a stopped service a version that does not run.</summary>
internal sealed class StoppedReleaseTests
{
    private SimStack _stack = null!;

    [SetUp]
    public async Task StartAsync()
    {
        _stack = new SimStack(1, usesJob: true);
        await _stack.DeployAsync("v1");
        await _stack.UpdateAsync("web", spec => spec.Annotations.Labels[KnownLabels.Stopped.Name] = "true");
        _stack.Pass(10);
    }

    [TearDown]
    public async Task StopAsync() => await _stack.DisposeAsync();

    [Test]
    public async Task A_rollback_passes_over_a_release_that_has_never_run([Values(1, 7)] int count)
    {
        for (var i = 0; i < count; i++)
        {
            await DeployAsync($"idle{i}", "web");
        }

        Assert.That(DeploymentRoutes.List(_stack.State, _stack.Swarm.Now)[^1].Message, Is.EqualTo("web has not run this version"));
        await DeployAsync("v3", "web");
        Assert.That(await RollBackAsync(), Is.EqualTo(1));
    }

    [TestCase("v2", 2)]
    [TestCase("v2-crashing", 1)]
    public async Task The_release_counts_once_it_has_served(string version, int target)
    {
        await DeployAsync(version, "web");
        await StartWebAsync();
        _stack.Swarm.Elect();
        await _stack.UpdateAsync("web", spec => spec.Annotations.Labels[KnownLabels.Stopped.Name] = "true");
        await DeployAsync("v3", "web");
        Assert.That(await RollBackAsync(), Is.EqualTo(target));
    }

    [TestCase(false, 2)]
    [TestCase(true, 1)]
    public async Task A_release_that_other_services_have_run_counts_while_the_service_stays_stopped(bool starts, int target)
    {
        await DeployAsync("v2", "web", "worker");
        await DeployAsync("v3", "web", "worker");
        if (starts)
        {
            await StartWebAsync();
        }

        Assert.That(await RollBackAsync(), Is.EqualTo(target));
    }

    [Test]
    public async Task The_value_of_a_secret_is_retired_only_once_its_successor_has_served()
    {
        var web = (await _stack.PlanAsync("v2")).Services.Single(service => service.Name == "web");
        web.Spec!.Annotations.Labels[KnownLabels.Stopped.Name] = "true";
        await _stack.SendAsync(new([web], []), _stack.Turn());
        _stack.Pass(25);
        Assert.That(IsFirstValueOutdated(), Is.False);
        await StartWebAsync();
        Assert.That(IsFirstValueOutdated());

        bool IsFirstValueOutdated()
        {
            var current = new StoredFile(_stack.Swarm.View.Secrets.FindByName("key")!);
            return OutdatedSecrets.IsOutdated(_stack.Swarm.View, current, current.With(data: ByteString.CopyFromUtf8("v1")));
        }
    }

    private async Task DeployAsync(string image, params string[] names)
    {
        var services = names.Select(name => _stack.Find(name)!).Select(service => new ServiceOrder(
            service.Spec.Annotations.Name, service.Meta.Version.Index, new(service.Spec) { Task = { Container = { Image = image } } }));
        await _stack.SendAsync(new([.. services], []), _stack.Turn());
        _stack.Pass(25);
    }

    private async Task StartWebAsync()
    {
        await _stack.UpdateAsync("web", spec => spec.Annotations.Labels.Remove(KnownLabels.Stopped.Name));
        _stack.Pass(60);
    }

    private async Task<int> RollBackAsync() => (int)(await _stack.RollBackAsync(new(0))).RollbackTo;
}
