using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Grammar;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Access;

/// <summary>Answers the calls about grants.</summary>
internal sealed class GrantRoutes(Func<ClusterAccess> cluster, TimeProvider time)
{
    public IEnumerable<ApiRoute> All =>
    [
        AccessCalls.WhoAmI.Map((request, _) => Describe(request.Caller)),
        AccessCalls.List.Map((_, _) => List()),
        AccessCalls.Create.Map(CreateAsync),
        AccessCalls.Remove.Map((request, name) => Grants.RemoveAsync(cluster().ControlFor(request), name, request.Aborted)),
    ];

    private List<GrantInfo> List() =>
    [
        .. (cluster().View.Cluster?.Grants ?? []).OrderBy(grant => grant.Name, StringComparer.Ordinal)
            .Select(grant => Describe(new Caller(grant.Name, grant.Role, grant))),
    ];

    private async Task<CreatedGrant> CreateAsync(ApiRequest request, None _, NewGrant body)
    {
        if (body.Unknown?.Keys.FirstOrDefault() is { } unknown)
        {
            throw new ApiException(
                400, $"a grant has no field \"{unknown}\": it has Name, Role, Stacks, Networks, Secrets, Ports, Lifetime and Certificate");
        }

        var certificate = body.Certificate ?? "";
        var token = certificate.Length > 0 ? null : "SWMAPI-1-" + RandomNumberGenerator.GetHexString(64, lowercase: true);
        var grant = new Grant
        {
            Name = body.Name,
            Role = Caller.ParseRole(body.Role),
            Digest = ByteString.CopyFrom(token is null ? DigestOf(certificate) : Authenticator.DigestOf(token)),
            IsCertificate = token is null,
            Stacks = { body.Stacks.Distinct() },
            Networks = { body.Networks.Distinct() },
            Secrets = { body.Secrets.Distinct() },
            Ports = { body.Ports.Select(ParsePorts) },
            ExpiresAt = body.Lifetime switch
            {
                null => null,
                { } nanoseconds when nanoseconds > 0 => time.GetUtcNow().ToTimestamp() + GoTime.Duration(nanoseconds),
                _ => throw new ApiException(400, "a grant's lifetime must be more than 0: leave it out for one that does not expire"),
            },
        };
        await Grants.AddAsync(cluster().ControlFor(request), grant, request.Aborted);
        return new(token);
    }

    private static byte[] DigestOf(string pem)
    {
        try
        {
            using var certificate = X509Certificate2.CreateFromPem(pem);
            return certificate.GetCertHash(HashAlgorithmName.SHA256);
        }
        catch (CryptographicException)
        {
            throw new ApiException(400, "Certificate must be an X.509 certificate in PEM: leave it out for a token");
        }
    }

    private static Grant.Types.PortRange ParsePorts(string text) => PortRange.Parse(text) is { First: > 0 } range
        ? new() { First = range.First, Last = range.Last }
        : throw new ApiException(400, $"\"{text}\" is neither a port nor a range of them: 8080 and 8000-8099 are");

    private static GrantInfo Describe(Caller caller)
    {
        var scopes = caller.Role == AccessRole.Deploy ? caller.Grant! : new Grant();
        return new()
        {
            Name = caller.Name,
            Role = Caller.WordOf(caller.Role),
            Stacks = [.. scopes.Stacks],
            Networks = [.. scopes.Networks],
            Secrets = [.. scopes.Secrets],
            Ports = [.. scopes.Ports.Select(range => range.First == range.Last ? $"{range.First}" : $"{range.First}-{range.Last}")],
            Kind = caller.Grant is null ? "" : caller.Grant.IsCertificate ? "certificate" : "token",
            CreatedAt = caller.Grant?.CreatedAt.ToTime(),
            ExpiresAt = caller.Grant?.ExpiresAt?.ToTime(),
        };
    }
}
