using Grpc.Core;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Health;

/// <summary>The Health service, of every manager whether it leads or not: it answers, so Raft works.</summary>
internal sealed class HealthService : Protocol.Health.HealthBase
{
    /// <inheritdoc/>
    public override Task<HealthCheckResponse> Check(HealthCheckRequest request, ServerCallContext call) => request.Service is "" or "Raft"
        ? Task.FromResult(new HealthCheckResponse { Status = HealthCheckResponse.Types.ServingStatus.Serving })
        : throw RpcError.NotFound($"unknown service {request.Service}");
}
