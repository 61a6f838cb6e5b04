using Google.Protobuf;
using SwarmNet.Manager.Store;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Tests.Store;

public sealed class SharedPartsTests
{
    [Test]
    public async Task Tasks_hold_one_copy_of_each_specification_and_network_also_after_a_snapshot()
    {
        await using var cluster = new SimCluster(1);
        cluster.AddNodes(5);
        var id = cluster.AddService(Specs.Replicated("web", 50, cluster.AddNetwork("back")).Publish(Specs.Port(80, 8080)));
        cluster.AdvanceUntil(() => cluster.Running(id).Count() == 50, TimeSpan.FromMinutes(1), "all run");
        AssertShared(cluster.View);

        // The tasks are of an earlier revision now.
        cluster.UpdateService(id, spec => spec.Task.Container.Image = "new");
        await using var restored = new ClusterStore(TimeProvider.System);
        using var snapshot = new MemoryStream(cluster.View.ToSnapshot().ToByteArray());
        restored.RestoreSnapshot(cluster.View.Index, snapshot);
        Assert.That(restored.View.ToSnapshot(), Is.EqualTo(cluster.View.ToSnapshot()));
        AssertShared(restored.View);
    }

    [Test]
    public void A_shallow_copy_keeps_the_fields_of_newer_releases()
    {
        byte[] bytes = [.. StoreFixture.Task("t", "s", 1).ToByteArray(), 0xf8, 0xff, 0x03, 0x2a];
        var task = SwarmTask.Parser.ParseFrom(bytes);
        Assert.That(SharedParts.ShallowCopy(task), Is.Not.SameAs(task));
        Assert.That(SharedParts.ShallowCopy(task).ToByteArray(), Is.EqualTo(bytes));
    }

    [Test]
    public void A_node_without_its_attachments_keeps_all_else_and_leaves_the_original_alone()
    {
        byte[] bytes = [.. Specs.ReadyNode("a").ToByteArray(), 0xf8, 0xff, 0x03, 0x2a];
        var node = Node.Parser.ParseFrom(bytes);
        node.Attachments.Add(new NetworkAttachment());
        var bare = SharedParts.WithoutAttachments(node);
        Assert.That(bare.ToByteArray(), Is.EqualTo(bytes));
        Assert.That(bare.Spec, Is.Not.SameAs(node.Spec));
        Assert.That(node.Attachments, Has.Count.EqualTo(1));
    }

    private static void AssertShared(StoreView view)
    {
        var attachments = view.Tasks.All.SelectMany(task => task.Networks).Concat(view.Nodes.All.SelectMany(node => node.Attachments));
        Assert.That(Copies(view.Tasks.All.Select(task => task.Spec)), Is.EqualTo(1));
        Assert.That(Copies(view.Tasks.All.Select(task => task.Endpoint)), Is.EqualTo(1));
        Assert.That(Copies(view.Tasks.All.Select(task => task.ServiceAnnotations)), Is.EqualTo(1));
        Assert.That(Copies(attachments.Select(attachment => attachment.Network)), Is.EqualTo(2));

        static int Copies(IEnumerable<object> parts) => parts.Distinct(ReferenceEqualityComparer.Instance).Count();
    }
}
