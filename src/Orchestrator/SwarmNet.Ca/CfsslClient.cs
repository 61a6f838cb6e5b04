using System.Buffers;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Grpc.Core;
using SwarmNet.Protocol;

namespace SwarmNet.Ca;

/// <summary>
/// Has certificates signed by servers of CFSSL's protocol (cloudflare/cfssl <c>doc/api/endpoint_sign.txt</c>), over HTTPS. Nothing that they answer is
/// believed: a certificate counts once the root's signature and the caller's check have passed it.
/// </summary>
/// <param name="servers">Asked in their order: the next when one has failed, or has been silent for a second.</param>
/// <param name="root">Signs what is asked for, and the servers' own certificates.</param>
/// <param name="own">Shown to the servers; null shows none.</param>
public sealed class CfsslClient(IReadOnlyList<ExternalCA> servers, TrustRoot root, NodeCertificate? own)
{
    /// <summary>Option of a server: the signing profile for nodes.</summary>
    public const string Profile = "profile";

    /// <summary>Option of a server: the signing profile that makes a CA, for the cross-signed next root.</summary>
    public const string CrossProfile = "cross-profile";

    /// <summary>Option of a server: which of its signers.</summary>
    public const string Label = "label";

    /// <summary>Largest answer.</summary>
    public const int MaxAnswerBytes = 64 * 1024;

    private const int MaxQuotedChars = 200;

    private static readonly TimeSpan s_headStart = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    /// <summary>The first certificate that is good. Throws <see cref="CaException"/> (Unavailable) with what each server did.</summary>
    /// <param name="request">What to sign.</param>
    /// <param name="check">Null for a certificate that is what was asked for, else what is wrong with it.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<X509Certificate2> SignAsync(CfsslRequest request, Func<X509Certificate2, string?> check, CancellationToken cancellationToken)
    {
        using var http = new HttpClient(Handler()) { Timeout = s_timeout, MaxResponseContentBufferSize = MaxAnswerBytes };
        using var done = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        List<Task<(X509Certificate2? Certificate, string Failure)>> asked = [];
        List<string> failures = [];
        try
        {
            for (var next = 0; next < servers.Count || asked.Count > 0;)
            {
                if (next < servers.Count)
                {
                    asked.Add(AskAsync(http, servers[next++], request, check, done.Token));
                }

                await Task.WhenAny([.. asked, Task.Delay(next < servers.Count ? s_headStart : Timeout.InfiniteTimeSpan, done.Token)]);
                cancellationToken.ThrowIfCancellationRequested();
                foreach (var answered in asked.FindAll(task => task.IsCompleted))
                {
                    asked.Remove(answered);
                    var (certificate, failure) = await answered;
                    if (certificate is not null)
                    {
                        return certificate;
                    }

                    failures.Add(failure);
                }
            }
        }
        finally
        {
            await done.CancelAsync();
        }

        throw new CaException($"no external CA has signed: {string.Join("; ", failures)}", StatusCode.Unavailable);
    }

    private async Task<(X509Certificate2? Certificate, string Failure)> AskAsync(
        HttpClient http, ExternalCA server, CfsslRequest request, Func<X509Certificate2, string?> check, CancellationToken cancellationToken)
    {
        string? failure;
        try
        {
            using var body = new ReadOnlyMemoryContent(Json(request, server)) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };
            using var response = await http.PostAsync(new Uri(server.Url), body, cancellationToken);
            var answer = await response.Content.ReadAsByteArrayAsync(cancellationToken);
            if (!response.IsSuccessStatusCode || CertificateOf(answer) is not { } certificate)
            {
                failure = $"answers {(int)response.StatusCode} without a certificate: {Quote(Encoding.UTF8.GetString(answer))}";
            }
            else if ((root.Check(certificate, [], requireValidNow: true) ?? check(certificate)) is { } wrong)
            {
                failure = $"its certificate is refused: {Quote(wrong)}";
            }
            else
            {
                return (certificate, "");
            }
        }
        catch (OperationCanceledException)
        {
            failure = $"no answer within {s_timeout.TotalSeconds} s";
        }
        catch (Exception e) when (e is HttpRequestException or CryptographicException)
        {
            failure = Quote(e.GetBaseException().Message);
        }

        return (null, $"{server.Url}: {failure}");
    }

    private SocketsHttpHandler Handler() => new()
    {
        UseProxy = false,
        UseCookies = false,
        AllowAutoRedirect = false,
        ActivityHeadersPropagator = null,
        SslOptions = new SslClientAuthenticationOptions
        {
            EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
            CertificateChainPolicy = root.CreatePolicy(),
            ClientCertificateContext = own?.Context,
            AllowTlsResume = false,
        },
    };

    private static ReadOnlyMemory<byte> Json(CfsslRequest request, ExternalCA server)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(bytes);
        json.WriteStartObject();
        json.WriteString("certificate_request", request.CsrPem.Span);
        json.WriteString("profile", server.Options.GetValueOrDefault(request.IsAuthority ? CrossProfile : Profile, ""));
        json.WriteString("label", server.Options.GetValueOrDefault(Label, ""));
        json.WriteStartArray("hosts");
        foreach (var host in request.Hosts)
        {
            json.WriteStringValue(host);
        }

        json.WriteEndArray();
        if (request.Node is { } node)
        {
            json.WriteStartObject("subject");
            json.WriteString("CN", node.NodeId);
            json.WriteStartArray("names");
            json.WriteStartObject();
            json.WriteString("O", node.ClusterId);
            json.WriteString("OU", node.Role);
            json.WriteEndObject();
            json.WriteEndArray();
            json.WriteEndObject();
        }

        if (request.IsAuthority)
        {
            // CA:TRUE, as SwarmKit asks for it. `cfssl serve` goes by the profile alone.
            json.WriteStartArray("extensions");
            json.WriteStartObject();
            json.WriteString("id", "2.5.29.19");
            json.WriteBoolean("critical", true);
            json.WriteString("value", "30030101ff");
            json.WriteEndObject();
            json.WriteEndArray();
        }

        json.WriteEndObject();
        json.Flush();
        return bytes.WrittenMemory;
    }

    private static X509Certificate2? CertificateOf(byte[] answer)
    {
        try
        {
            using var json = JsonDocument.Parse(answer);
            return json.RootElement.GetProperty("success").GetBoolean()
                ? X509Certificate2.CreateFromPem(json.RootElement.GetProperty("result").GetProperty("certificate").GetString())
                : null;
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or CryptographicException)
        {
            return null;
        }
    }

    private static string Quote(string text) => string.Concat(text.Where(c => !char.IsControl(c)).Take(MaxQuotedChars));
}
