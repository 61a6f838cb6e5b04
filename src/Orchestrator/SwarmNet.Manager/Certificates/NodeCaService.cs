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
internal sealed class NodeCaService(ClusterStore store, Func<NodeCertificate> own, TimeProvider time) : NodeCA.NodeCABase
{
    /// <inheritdoc/>
    public override async Task<IssueNodeCertificateResponse> IssueNodeCertificate(IssueNodeCertificateRequest request, ServerCallContext call)
    {
        try
        {
            return await IssueAsync(request, call);
        }
        catch (Exception failure) when (failure is RpcException or CaException && RootCa.CheckRequest(request.Csr.Span) is { } refusal)
        {
            // Signing checks the request. Reading it costs more than the signature does, so only a failure reads it a second time.
            throw RpcError.Invalid(refusal);
        }
    }

    private async Task<IssueNodeCertificateResponse> IssueAsync(IssueNodeCertificateRequest request, ServerCallContext call)
    {
        var cluster = Cluster();
        if (call.Caller() is { } peer)
        {
            return await RenewAsync(peer, expired: null, request.Csr, cluster, call.CancellationToken);
        }

        if (!request.ExpiredCertificate.IsEmpty)
        {
            var (lapsed, digest) = CertificateGrace.Admit(request, cluster, time.GetUtcNow());
            return await RenewAsync(lapsed, digest, request.Csr, cluster, call.CancellationToken);
        }

        // The id proves that this token was accepted for this request. It may have been used up by that.
        var id = Joining.IdOf(request, store.View);
        if (store.View.Nodes.Get(id) is not null)
        {
            return new IssueNodeCertificateResponse { NodeId = id, NodeMembership = NodeMembership.Accepted };
        }

        var role = Joining.RoleOf(request.Token, cluster, store.View.Features, time.GetUtcNow());
        foreach (var feature in store.View.Features)
        {
            feature.CheckJoin(store.View, request, call.CallerAddress().Address);
        }

        return await CreateAsync(id, request, role, cluster, call.CancellationToken);
    }

    private async Task<IssueNodeCertificateResponse> CreateAsync(
        string id, IssueNodeCertificateRequest request, NodeRole role, Cluster cluster, CancellationToken cancellationToken)
    {
        var node = new Node
        {
            Id = id,
            Role = role,
            JoinFeatureLevel = request.FeatureLevel,
            Spec = new NodeSpec
            {
                Annotations = new Annotations(),
                DesiredRole = role,
                Membership = NodeMembership.Accepted,
                Availability = request.Availability,
            },
            Status = new NodeStatus(),
            Certificate = await SignAsync(request.Csr, new PeerIdentity(cluster.Id, SwarmRoles.Name(role), id), cluster, cancellationToken),
            VxlanUdpPort = cluster.VxlanUdpPort,
        };
        await store.UpdateAsync(
            transaction =>
            {
                // Nobody would fetch the certificate of a client that has given up.
                cancellationToken.ThrowIfCancellationRequested();
                CheckSameRoot(transaction.View, cluster);

                // An earlier attempt of the same request may have been stored meanwhile.
                if (transaction.View.Nodes.Get(id) is null)
                {
                    Joining.Create(transaction, request.Token, node.Clone());
                }
            },
            cancellationToken);
        return new IssueNodeCertificateResponse { NodeId = id, NodeMembership = NodeMembership.Accepted };
    }

    /// <summary>The next certificate of a member; <paramref name="expired"/> is the digest of its own when TLS has not taken that.</summary>
    private async Task<IssueNodeCertificateResponse> RenewAsync(PeerIdentity peer, ByteString? expired, ByteString csr, Cluster cluster, CancellationToken cancellationToken)
    {
        if (Authorizer.CheckMember(peer, cluster) is { StatusCode: not StatusCode.OK } denied)
        {
            throw new RpcException(denied);
        }

        var nodeId = peer.NodeId;
        var certificate = await SignAsync(csr, new PeerIdentity(cluster.Id, SwarmRoles.Name(Member(store.View).Role), nodeId), cluster, cancellationToken);
        await store.UpdateAsync(
            transaction =>
            {
                CheckSameRoot(transaction.View, cluster);
                StoreRenewed(transaction, Member(transaction.View), certificate, expired);
            },
            cancellationToken);
        return new IssueNodeCertificateResponse { NodeId = nodeId, NodeMembership = Node(nodeId).Spec.Membership };

        // The blacklist forgets a removed node a week after its certificate's end. What counts is that the node is there.
        Node Member(StoreView view)
        {
            var node = view.Nodes.Get(nodeId) ?? throw Unknown(nodeId);
            if (expired is not null)
            {
                CertificateGrace.CheckLast(node, expired);
            }

            return node;
        }
    }

    /// <summary>Stores a node's new certificate, unless its role has changed while that was signed: then the node asks again.</summary>
    internal static void StoreRenewed(StoreTransaction transaction, Node stored, Certificate certificate, ByteString? expired)
    {
        if (stored.Role != certificate.Role)
        {
            throw RpcError.Unavailable("The node's role has just changed: ask again.");
        }

        var node = stored.Clone();
        node.Certificate = certificate.Clone();
        node.Certificate.PreviousDigest = expired ?? CertificateGrace.Previous(stored.Certificate);
        transaction.Update(node);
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

    /// <summary>What the store keeps of a certificate that was just signed.</summary>
    public static Certificate Issued(ByteString csr, PeerIdentity identity, byte[] pem) => new()
    {
        Role = identity.NodeRole,
        Csr = csr,
        Status = new IssuanceStatus { State = IssuanceStatus.Types.State.IssuanceIssued },
        Certificate_ = ByteString.CopyFrom(pem),
        Cn = identity.NodeId,
    };

    private async Task<Certificate> SignAsync(ByteString csr, PeerIdentity identity, Cluster cluster, CancellationToken cancellationToken)
    {
        try
        {
            return Issued(csr, identity, await Issuer.Signing(cluster.RootCa, cluster.Spec.CaConfig).SignAsync(csr.Memory, identity, own(), time.GetUtcNow(), cancellationToken));
        }
        catch (CaException failure) when (failure.Code == StatusCode.Unavailable)
        {
            throw new RpcException(new Status(failure.Code, failure.Message));
        }
    }

    /// <summary>A certificate that was signed while a rotation began or ended is not handed out: the node asks again.</summary>
    private static void CheckSameRoot(StoreView view, Cluster signed)
    {
        if (view.Cluster?.RootCa is not { } root || !root.CaCert.Equals(signed.RootCa.CaCert) || !Equals(root.RootRotation, signed.RootCa.RootRotation))
        {
            throw RpcError.Unavailable("The swarm's root has just changed: ask again.");
        }
    }

    private Cluster Cluster() => store.View.Cluster ?? throw new RpcException(Authorizer.NotLoaded);

    private Node Node(string id) => store.View.Nodes.Get(id) ?? throw Unknown(id);

    private static RpcException Unknown(string id) => new(new Status(StatusCode.NotFound, $"node {id} not found when attempting to renew certificate"));
}
