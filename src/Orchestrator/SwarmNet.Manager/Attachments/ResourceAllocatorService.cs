using Grpc.Core;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Attachments;

/// <summary>
/// The ResourceAllocator service (SwarmKit <c>manager/resourceapi</c>): an engine asks it for an address on an attachable network for a container that belongs to no
/// service (<c>docker run --network</c>), and gives it back. The answer comes as a task for that node whose runtime is an attachment.
/// </summary>
internal sealed class ResourceAllocatorService(ClusterStore store) : ResourceAllocator.ResourceAllocatorBase
{
    // An engine asks for one address of each family; a container's id has 64 digits.
    private const int MaxAddresses = 8;
    private const int MaxText = 256;

    /// <inheritdoc/>
    public override async Task<AttachNetworkResponse> AttachNetwork(AttachNetworkRequest request, ServerCallContext call)
    {
        var nodeId = call.CallerNode();
        var target = request.Config?.Target ?? "";
        if (request.ContainerId.Length > MaxText || request.Config?.Addresses.Count > MaxAddresses || request.Config?.Addresses.Any(address => address.Length > MaxText) == true)
        {
            throw RpcError.Invalid($"an attachment has a container and at most {MaxAddresses} addresses, each of at most {MaxText} characters");
        }

        var id = Identifiers.New();
        await store.UpdateAsync(
            transaction =>
            {
                var view = transaction.View;
                if (view.Nodes.Get(nodeId) is null)
                {
                    // Its certificate is from before a restore.
                    throw RpcError.NotFound($"node {nodeId} not found");
                }

                var network = view.Networks.Get(target) ?? view.Networks.FindByName(target)
                    ?? throw RpcError.NotFound($"network {target} not found");
                if (!network.Spec.Attachable)
                {
                    throw RpcError.Denied($"network {target} not manually attachable");
                }

                var task = new SwarmTask
                {
                    Id = id,
                    NodeId = nodeId,
                    Spec = new TaskSpec
                    {
                        Attachment = new NetworkAttachmentSpec { ContainerId = request.ContainerId },
                        Networks = { new NetworkAttachmentConfig { Target = network.Id, Addresses = { request.Config!.Addresses } } },
                    },
                    Status = new TaskStatus { State = TaskState.New, Message = "created", Timestamp = transaction.Now },
                    DesiredState = TaskState.Running,
                };
                transaction.Create(task);
            },
            call.CancellationToken);
        return new AttachNetworkResponse { AttachmentId = id };
    }

    /// <inheritdoc/>
    public override async Task<DetachNetworkResponse> DetachNetwork(DetachNetworkRequest request, ServerCallContext call)
    {
        var nodeId = call.CallerNode();
        var id = request.AttachmentId;
        if (id.Length == 0)
        {
            throw RpcError.Invalid("invalid argument");
        }

        await store.UpdateAsync(
            transaction =>
            {
                if (transaction.View.Tasks.Get(id) is not { Spec.RuntimeCase: TaskSpec.RuntimeOneofCase.Attachment } task)
                {
                    throw RpcError.NotFound($"attachment {id} not found");
                }

                if (task.NodeId != nodeId)
                {
                    throw RpcError.Denied($"attachment {id} doesn't belong to this node");
                }

                transaction.Remove(task);
            },
            call.CancellationToken);
        return new DetachNetworkResponse();
    }
}
