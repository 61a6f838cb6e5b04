using System.Runtime.CompilerServices;
using Google.Protobuf;
using Google.Protobuf.Collections;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Store;

/// <summary>
/// Keeps equal parts of stored objects in memory once. In the log each task has a copy of its service's specification and of its networks,
/// which is most of its size. Stored objects never change, so they can share these.
/// </summary>
internal static class SharedParts
{
    /// <summary>Replaces parts of a newly parsed object with equal ones in the view, which does not have that object yet.</summary>
    public static IMessage Share(IMessage value, StoreView view)
    {
        switch (value)
        {
            case SwarmTask task:
                Share(task, view.Tasks.Get(task.Id), view);
                break;
            case Node node:
                foreach (var attachment in node.Attachments)
                {
                    Share(attachment, null, view);
                }

                break;
        }

        return value;
    }

    /// <summary>A copy whose own fields may be set. Its lists and messages are the original's, and must not be changed.</summary>
    public static SwarmTask ShallowCopy(SwarmTask task) => (SwarmTask)CloneFields(task);

    /// <summary>As <see cref="ShallowCopy"/>, but its status and lineage may be changed too, and it may be stored.</summary>
    public static SwarmTask Copy(SwarmTask task)
    {
        var copy = ShallowCopy(task);
        (copy.Meta, copy.Status, copy.Lineage) = (task.Meta?.Clone(), task.Status?.Clone(), task.Lineage?.Clone());
        return copy;
    }

    /// <summary>A clone that keeps the large parts which are the very objects of the stored task, and shares nothing else.</summary>
    public static SwarmTask CloneNewParts(SwarmTask task, SwarmTask? stored)
    {
        var bare = ShallowCopy(task);
        (bare.Spec, bare.ServiceAnnotations, bare.Endpoint) = (null, null, null);
        NetworksOf(bare) = [];

        var clone = bare.Clone();
        clone.Spec = CloneIfNew(task.Spec, stored?.Spec);
        clone.ServiceAnnotations = CloneIfNew(task.ServiceAnnotations, stored?.ServiceAnnotations);
        clone.Endpoint = CloneIfNew(task.Endpoint, stored?.Endpoint);
        for (var i = 0; i < task.Networks.Count; i++)
        {
            clone.Networks.Add(CloneIfNew(task.Networks[i], stored?.Networks.ElementAtOrDefault(i)));
        }

        return clone;
    }

    /// <summary>A clone with a list of attachments of its own, whose items are the original's and must not be changed.</summary>
    public static Node Copy(Node node)
    {
        var copy = WithoutAttachments(node);
        copy.Attachments.AddRange(node.Attachments);
        return copy;
    }

    /// <summary>A clone that lacks the attachments. Each of them holds a whole network, so they are most of a busy node.</summary>
    public static Node WithoutAttachments(Node node)
    {
        var bare = (Node)CloneFields(node);
        AttachmentsOf(bare) = [];
        return bare.Clone();
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "attachments_")]
    private static extern ref RepeatedField<NetworkAttachment> AttachmentsOf(Node node);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "networks_")]
    private static extern ref RepeatedField<NetworkAttachment> NetworksOf(SwarmTask task);

    private static T? CloneIfNew<T>(T? part, T? stored)
        where T : class, IDeepCloneable<T> => ReferenceEquals(part, stored) ? part : part?.Clone();

    // A copy made property by property would lose the fields of newer releases.
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "MemberwiseClone")]
    private static extern object CloneFields(object value);

    private static void Share(SwarmTask task, SwarmTask? before, StoreView view)
    {
        var service = view.Services.Get(task.ServiceId);

        // Tasks of earlier revisions, as a snapshot has them, may find their parts in a task of the same service.
        var like = before ?? (task.SpecVersion?.Index == service?.SpecVersion?.Index ? null : view.TasksOfService(task.ServiceId)
            .Take(16).FirstOrDefault(other => Equals(other.SpecVersion, task.SpecVersion)));
        task.Id = Same(task.Id, before?.Id, null)!;
        task.ServiceId = Same(task.ServiceId, like?.ServiceId, service?.Id)!;
        task.NodeId = Same(task.NodeId, like?.NodeId, view.Nodes.Get(task.NodeId)?.Id)!;
        task.Spec = Same(task.Spec, like?.Spec, service?.Spec?.Task);
        task.ServiceAnnotations = Same(task.ServiceAnnotations, like?.ServiceAnnotations, service?.Spec?.Annotations);
        task.Annotations = Same(task.Annotations, NoAnnotations, like?.Annotations);
        task.Endpoint = Same(task.Endpoint, like?.Endpoint, service?.Endpoint);
        task.LogDriver = Same(task.LogDriver, like?.LogDriver, task.Spec?.LogDriver ?? view.Cluster?.Spec?.TaskDefaults?.LogDriver);
        for (var i = 0; i < task.Networks.Count; i++)
        {
            var earlier = i < like?.Networks.Count ? like.Networks[i] : null;
            Share(task.Networks[i], earlier, view);
            task.Networks[i] = Same(task.Networks[i], earlier, null)!;
        }
    }

    private static Annotations NoAnnotations { get; } = new();

    private static void Share(NetworkAttachment attachment, NetworkAttachment? like, StoreView view) =>
        attachment.Network = Same(attachment.Network, like?.Network, view.Networks.Get(attachment.Network?.Id ?? ""));

    private static T? Same<T>(T? part, T? first, T? second)
        where T : class, IEquatable<T> => part is null ? null : part.Equals(first) ? first : part.Equals(second) ? second : part;
}
