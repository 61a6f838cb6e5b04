using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Grammar;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Access;

/// <summary>The routes under <c>/swarmnet/access</c>, and <c>/swarmnet/whoami</c>.</summary>
internal sealed class GrantRoutes(Func<ClusterAccess> cluster, TimeProvider time)
{
    public IEnumerable<ApiRoute> All =>
    [
        new("GET", "/swarmnet/whoami", request => request.WriteJsonAsync(200, json => Write(json, request.Caller))),
        .. ApiRoute.OfSwarm(
        [
            new("GET", "/swarmnet/access", ListAsync),
            new("POST", "/swarmnet/access/create", CreateAsync),
            new("DELETE", "/swarmnet/access/{name}", RemoveAsync),
        ]),
    ];

    private Task ListAsync(ApiRequest request) => request.WriteListAsync(
        (cluster().View.Cluster?.Grants ?? []).OrderBy(grant => grant.Name, StringComparer.Ordinal).Select(grant => new Caller(grant.Name, grant.Role, grant)), Write);

    private async Task CreateAsync(ApiRequest request)
    {
        var body = await request.ReadObjectAsync("Grant");
        var certificate = body.String("Certificate");
        var token = certificate.Length > 0 ? null : "SWMAPI-1-" + RandomNumberGenerator.GetHexString(64, lowercase: true);
        var grant = new Grant
        {
            Name = body.String("Name"),
            Role = Caller.ParseRole(body.String("Role")),
            Digest = ByteString.CopyFrom(token is null ? DigestOf(certificate) : Authenticator.DigestOf(token)),
            IsCertificate = token is null,
            Stacks = { body.Strings("Stacks").Distinct() },
            Networks = { body.Strings("Networks").Distinct() },
            Secrets = { body.Strings("Secrets").Distinct() },
            Ports = { body.Strings("Ports").Select(ParsePorts) },
            ExpiresAt = body.OptionalInt64("Lifetime") switch
            {
                null => null,
                { } nanoseconds when nanoseconds > 0 => time.GetUtcNow().ToTimestamp() + GoTime.Duration(nanoseconds),
                _ => throw new ApiException(400, "a grant's lifetime must be more than 0: leave it out for one that does not expire"),
            },
        };
        await Grants.AddAsync(cluster().ControlFor(request), grant, request.Aborted);
        await request.WriteJsonAsync(201, json =>
        {
            json.WriteStartObject();
            json.StringIfAny("Token", token);
            json.WriteEndObject();
        });
    }

    private async Task RemoveAsync(ApiRequest request)
    {
        await Grants.RemoveAsync(cluster().ControlFor(request), request["name"], request.Aborted);
        await request.WriteEmptyAsync(204);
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

    private static void Write(Utf8JsonWriter json, Caller caller)
    {
        var scopes = caller.Role == AccessRole.Deploy ? caller.Grant! : new Grant();
        json.WriteStartObject();
        json.WriteString("Name", caller.Name);
        json.WriteString("Role", Caller.WordOf(caller.Role));
        json.StringList("Stacks", scopes.Stacks);
        json.StringList("Networks", scopes.Networks);
        json.StringListIfAny("Secrets", scopes.Secrets);
        json.StringList("Ports", scopes.Ports.Select(range => range.First == range.Last ? $"{range.First}" : $"{range.First}-{range.Last}"));
        if (caller.Grant is { } grant)
        {
            json.WriteString("Kind", grant.IsCertificate ? "certificate" : "token");
            json.WriteString("CreatedAt", GoTime.Format(grant.CreatedAt));
            json.StringIfAny("ExpiresAt", grant.ExpiresAt is null ? null : GoTime.Format(grant.ExpiresAt));
        }

        json.WriteEndObject();
    }
}
