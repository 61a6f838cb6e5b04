using SwarmNet.Engine.Containers;

namespace SwarmNet.Engine.Tests.Containers;

[TestFixture]
public sealed class ContainerTableTests
{
    [Test]
    public void While_a_container_is_being_stored_its_name_is_taken_and_others_can_be_added()
    {
        var table = new ContainerTable();
        table.Add("first", "web", name =>
        {
            // On another thread, because a lock would let this one in again.
            var others = Task.Run(() =>
            {
                var other = table.Add("second", "", name => Named("second", name));
                Assert.That(other.File.Config.Name, Is.Not.Empty);
                Assert.That(() => table.Add("third", "web", name => Named("third", name)), Throws.Exception.Message.Contains("\"first\""));
                Assert.That(() => table.Rename(other, "web"), Throws.Exception.Message.Contains("\"first\""));
            });
            Assert.That(others.Wait(TimeSpan.FromSeconds(60)));
            return Named("first", name);
        });
        Assert.That(table.All.Select(container => container.Id), Is.EquivalentTo(["first", "second"]));
    }

    [Test]
    public void A_container_that_cannot_be_stored_frees_its_name()
    {
        var table = new ContainerTable();
        Assert.Throws<IOException>(() => table.Add("first", "web", _ => throw new IOException("No space left on device")));
        table.Add("second", "web", name => Named("second", name));
        Assert.That(table.Resolve("web").Id, Is.EqualTo("second"));
    }

    private static Container Named(string id, string name) =>
        new("/nonexistent", new ContainerFile { Id = id, Config = new() { Name = name }, ImageId = "", Created = default, Cgroup = "" });
}
