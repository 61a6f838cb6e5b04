using Google.Protobuf;
using Grpc.Core;
using SwarmNet.Ca;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Certificates;

/// <summary>
/// The NodeCA service: the only door through which a node object comes into being. Certificates are signed at once; the request's exact bytes are stored
/// beside them, because a node takes only the certificate that echoes its request.
/// </summary>
internal sealed class NodeCaService(ClusterStore store, TimeProvider time) : NodeCA.NodeCABase
{
    /// <inheritdoc/>
    public override async Task<IssueNodeCertificateResponse> IssueNodeCertificate(IssueNodeCertificateRequest request, ServerCallContext call)
    {
        if (RootCa.CheckRequest(request.Csr.Span) is { } refusal)
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, refusal));
        }

        var cluster = Cluster();
        if (call.Caller() is { } peer)
        {
            if (Authorizer.CheckMember(peer, cluster) is { StatusCode: not StatusCode.OK } denied)
            {
                throw new RpcException(denied);
            }

            return await RenewAsync(peer.NodeId, request.Csr, cluster, call.CancellationToken);
        }

        return await CreateAsync(request, Joining.RoleOf(request.Token, cluster, time.GetUtcNow()), cluster, call.CancellationToken);
    }

    private async Task<IssueNodeCertificateResponse> CreateAsync(
        IssueNodeCertificateRequest request, NodeRole role, Cluster cluster, CancellationToken cancellationToken)
    {
        var id = Identifiers.New();
        var node = new Node
        {
            Id = id,
            Role = role,
            Spec = new NodeSpec
            {
                Annotations = new Annotations(),
                DesiredRole = role,
                Membership = NodeMembership.Accepted,
                Availability = request.Availability,
            },
            Status = new NodeStatus(),
            Certificate = Sign(request.Csr, new PeerIdentity(cluster.Id, SwarmRoles.Name(role), id), cluster),
            VxlanUdpPort = cluster.VxlanUdpPort,
        };
        await store.UpdateAsync(transaction => Joining.Create(transaction, request.Token, node.Clone()), cancellationToken);
        return new IssueNodeCertificateResponse { NodeId = id, NodeMembership = NodeMembership.Accepted };
    }

    private async Task<IssueNodeCertificateResponse> RenewAsync(string nodeId, ByteString csr, Cluster cluster, CancellationToken cancellationToken)
    {
        var role = Node(nodeId).Role;
        var certificate = Sign(csr, new PeerIdentity(cluster.Id, SwarmRoles.Name(role), nodeId), cluster);
        await store.UpdateAsync(
            transaction =>
            {
                var node = (transaction.View.Nodes.Get(nodeId) ?? throw Unknown(nodeId)).Clone();
                node.Certificate = certificate.Clone();
                transaction.Update(node);
            },
            cancellationToken);
        return new IssueNodeCertificateResponse { NodeId = nodeId, NodeMembership = Node(nodeId).Spec.Membership };
    }

    /// <inheritdoc/>
    /// <remarks>Answers once the state is final; until then the caller waits, up to its own deadline.</remarks>
    public override async Task<NodeCertificateStatusResponse> NodeCertificateStatus(NodeCertificateStatusRequest request, ServerCallContext call)
    {
        using var changes = store.Watch(change => change.Subject is Node node && node.Id == request.NodeId);
        while (true)
        {
            var certificate = Node(request.NodeId).Certificate;
            if (certificate?.Status?.State is IssuanceStatus.Types.State.IssuanceIssued
                or IssuanceStatus.Types.State.IssuanceFailed or IssuanceStatus.Types.State.IssuanceRotate)
            {
                return new NodeCertificateStatusResponse { Status = certificate.Status, Certificate = certificate };
            }

            await changes.Events.ReadAsync(call.CancellationToken);
        }
    }

    private Certificate Sign(ByteString csr, PeerIdentity identity, Cluster cluster)
    {
        using var root = RootCa.Load(cluster.RootCa.CaCert.Span, cluster.RootCa.CaKey.Span);
        var validity = cluster.Spec.CaConfig?.NodeCertExpiry?.ToTimeSpan() ?? RootCa.DefaultNodeValidity;
        var pem = root.Sign(csr.Span, identity, validity, time.GetUtcNow());
        return new Certificate
        {
            Role = identity.NodeRole,
            Csr = csr,
            Status = new IssuanceStatus { State = IssuanceStatus.Types.State.IssuanceIssued },
            Certificate_ = UnsafeByteOperations.UnsafeWrap(pem),
            Cn = identity.NodeId,
        };
    }

    private Cluster Cluster() => store.View.Cluster ?? throw new RpcException(Authorizer.NotLoaded);

    private Node Node(string id) => store.View.Nodes.Get(id) ?? throw Unknown(id);

    private static RpcException Unknown(string id) => new(new Status(StatusCode.NotFound, $"node {id} not found when attempting to renew certificate"));
}
