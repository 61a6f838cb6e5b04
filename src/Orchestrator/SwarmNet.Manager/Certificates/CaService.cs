using Grpc.Core;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Certificates;

/// <summary>The CA service: what a token is for, to whoever asks.</summary>
internal sealed class CaService(ClusterStore store) : CA.CABase
{
    /// <inheritdoc/>
    public override Task<GetRootCACertificateResponse> GetRootCACertificate(GetRootCACertificateRequest request, ServerCallContext call) =>
        Task.FromResult(new GetRootCACertificateResponse { Certificate = (store.View.Cluster ?? throw new RpcException(Authorizer.NotLoaded)).RootCa.CaCert });
}
