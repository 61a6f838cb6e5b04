using Grpc.Core;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Health;

/// <summary>The Health service, of every manager whether it leads or not: it answers, so Raft works.</summary>
internal sealed class HealthService : Protocol.Health.HealthBase
{
    /// <summary>The response header that tells one running manager from a copy of it.</summary>
    public const string InstanceHeader = "swarmnet-instance";

    private readonly string _instance = Identifiers.New();

    /// <inheritdoc/>
    public override async Task<HealthCheckResponse> Check(HealthCheckRequest request, ServerCallContext call)
    {
        if (request.Service is not ("" or "Raft"))
        {
            throw RpcError.NotFound($"unknown service {request.Service}");
        }

        await call.WriteResponseHeadersAsync(new Metadata { { InstanceHeader, _instance } });
        return new HealthCheckResponse { Status = HealthCheckResponse.Types.ServingStatus.Serving };
    }
}
