using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Microsoft.Extensions.Caching.Memory;
using OrasProject.Oras.Registry.Remote.Auth;
using OrasProject.Oras.Registry.Remote.Exceptions;
using SwarmNet.Engine.Images;

namespace SwarmNet.Engine.Registry;

/// <summary>
/// Sends requests about one repository to one address. Oras answers the registry's challenges (basic, bearer, OAuth2). All failures are
/// <see cref="ImageException"/>s that say which registry answered what.
/// </summary>
internal sealed class RegistryConnection : IDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    private readonly ImageReference _name;
    private readonly RegistryEndpoint _endpoint;
    private readonly string _what;
    private readonly string _trust;
    private readonly HttpClient _http;
    private readonly MemoryCache _tokens = new(new MemoryCacheOptions());
    private readonly Client _client;

    /// <summary>Connects when the first request is sent.</summary>
    /// <param name="name">The repository.</param>
    /// <param name="endpoint">Where it is.</param>
    /// <param name="options">How it is reached.</param>
    /// <param name="access">What tokens are requested for.</param>
    public RegistryConnection(ImageReference name, RegistryEndpoint endpoint, RegistryOptions options, RegistryAccess access)
    {
        (_name, _endpoint, _what, Time) = (name, endpoint, access == RegistryAccess.Push ? "push" : "pull", options.Time);
        _trust = Path.Combine(options.CertificateFolders[0], endpoint.Root.Authority, "ca.crt");
        var handler = new SocketsHttpHandler
        {
            ConnectTimeout = TimeSpan.FromSeconds(10),
            ConnectCallback = (context, cancellationToken) => DualStack.ConnectAsync(context.DnsEndPoint, options, cancellationToken),
            Proxy = options.Proxy,
            SslOptions = Tls(endpoint, options),
        };
        _http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        _client = new Client(_http, new Provider(endpoint.Credentials), new Cache(_tokens)) { RealmValidator = new Realms() };
        _client.SetUserAgent(options.UserAgent);
        if (access != RegistryAccess.None)
        {
            _client.ScopeManager.SetActionsForRepository(
                new OrasProject.Oras.Registry.Reference(endpoint.Root.Authority, name.Path),
                null,
                access == RegistryAccess.Push ? [Scope.Action.Pull, Scope.Action.Push] : [Scope.Action.Pull]);
        }
    }

    public TimeProvider Time { get; }

    public bool IsMirror => _endpoint.IsMirror;

    /// <summary>Whether any response has arrived.</summary>
    public bool HasAnswered { get; private set; }

    public void Dispose()
    {
        _http.Dispose();
        _tokens.Dispose();
    }

    private static SslClientAuthenticationOptions Tls(RegistryEndpoint endpoint, RegistryOptions options)
    {
        var roots = new X509Certificate2Collection();
        var tls = new SslClientAuthenticationOptions
        {
            RemoteCertificateValidationCallback = (_, certificate, sent, errors) => !endpoint.IsVerified || errors == SslPolicyErrors.None
                || (errors == SslPolicyErrors.RemoteCertificateChainErrors && certificate is not null && IsSignedBy(roots, certificate, sent)),
        };
        foreach (var folder in options.CertificateFolders.Select(f => Path.Combine(f, endpoint.Root.Authority)).Where(Directory.Exists))
        {
            foreach (var file in Directory.GetFiles(folder, "*.crt"))
            {
                roots.ImportFromPemFile(file);
            }

            foreach (var file in Directory.GetFiles(folder, "*.cert"))
            {
                using var pem = X509Certificate2.CreateFromPemFile(file, Path.ChangeExtension(file, ".key"));
                tls.ClientCertificates = [X509CertificateLoader.LoadPkcs12(pem.Export(X509ContentType.Pfx), null)];
            }
        }

        return tls;
    }

    private static bool IsSignedBy(X509Certificate2Collection roots, X509Certificate certificate, X509Chain? sent)
    {
        using var chain = new X509Chain { ChainPolicy = { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck } };
        chain.ChainPolicy.CustomTrustStore.AddRange(roots);
        chain.ChainPolicy.ExtraStore.AddRange(sent?.ChainPolicy.ExtraStore ?? []);
        return chain.Build(X509CertificateLoader.LoadCertificate(certificate.GetRawCertData()));
    }

    /// <summary>The address of the registry's API itself.</summary>
    public Uri Base => new(_endpoint.Root, "/v2/");

    /// <summary>The address of something in the repository.</summary>
    public Uri Address(string what) => new($"{_endpoint.Root.AbsoluteUri.TrimEnd('/')}/v2/{_name.Path}/{what}");

    /// <summary>Has tokens say that the registry's list of repositories may be read.</summary>
    public void AllowCatalog() => _client.ScopeManager.SetScopeForRegistry(_endpoint.Root.Authority, new Scope("registry", "catalog", ["*"]), null);

    /// <summary>Sends a request that is answered soon.</summary>
    /// <exception cref="ImageException">The registry refuses it, or does not answer.</exception>
    public async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(s_timeout, Time, cancellationToken);
        return await SendAsync(request, deadline, cancellationToken);
    }

    /// <summary>Sends a request with the caller's deadline.</summary>
    /// <exception cref="ImageException">The registry refuses it, or does not answer.</exception>
    public async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, Deadline deadline, CancellationToken cancellationToken)
    {
        var method = request.Method.Method;
        var what = $"{method[0]}{method[1..].ToLowerInvariant()} \"{request.RequestUri!.GetLeftPart(UriPartial.Path)}\"";
        try
        {
            var response = await _client.SendAsync(request, cancellationToken: deadline.Token);
            HasAnswered = true;
            if (response.IsSuccessStatusCode)
            {
                return response;
            }

            using (response)
            {
                var errors = RegistryErrors.Describe(await ReadAsync(response, deadline.Token));

                // Any web server says 404, such as a service on port 80 of "localhost". Only a registry's own answer is final.
                throw response.StatusCode == HttpStatusCode.NotFound && request.Method == HttpMethod.Get && errors is null
                    && what.Contains("/manifests/", StringComparison.Ordinal)
                    && !response.Headers.Contains("Docker-Distribution-Api-Version")
                    ? new ImageException(ImageError.NotFound, $"manifest for {_name} not found: the server does not seem to be a registry")
                    {
                        IsKnownAbsent = false,
                    }
                    : Refused(what, response.StatusCode, errors);
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ImageException(ImageError.Unreachable, $"{what}: no answer in time");
        }
        catch (ResponseException e)
        {
            // The answer is that of the server that gives out tokens.
            throw e.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden
                ? Refused(what, e.StatusCode.Value, "the login was refused")
                : new ImageException(ImageError.Refused, $"{what}: the registry's token server answered {(int?)e.StatusCode}", e)
                {
                    IsTransient = IsTransient(e.StatusCode),
                };
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or FormatException)
        {
            throw new ImageException(ImageError.Refused, $"{what}: the registry's challenge or token is malformed: {e.Message}", e);
        }
        catch (HttpRequestException e)
        {
            throw new ImageException(ImageError.Unreachable, $"{what}: {Reason(e, _trust)}", e);
        }
        catch (AuthenticationException e)
        {
            throw Refused(what, HttpStatusCode.Unauthorized, _endpoint.Credentials is null ? "no basic auth credentials" : e.Message);
        }
    }

    private static bool IsTransient(HttpStatusCode? status) =>
        status is HttpStatusCode.RequestTimeout or (>= HttpStatusCode.InternalServerError and not HttpStatusCode.NotImplemented);

    private static string Reason(HttpRequestException error, string trust) => error.InnerException switch
    {
        AuthenticationException { InnerException: null } tls when tls.Message.Contains("certificate", StringComparison.Ordinal) =>
            $"x509: certificate signed by unknown authority: put its root into {trust}, or name the registry in \"insecure-registries\"",
        AuthenticationException => "http: server gave HTTP response to HTTPS client: a registry without TLS has to be named in \"insecure-registries\"",
        SocketException when error.HttpRequestError == HttpRequestError.NameResolutionError => "this node's name servers do not know that host, or do not answer",
        SocketException socket => socket.Message,
        { } inner => inner.Message,
        null => error.Message,
    };

    private ImageException Refused(string what, HttpStatusCode status, string? errors) => status switch
    {
        HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => new ImageException(
            ImageError.Unauthorized,
            $"{_what} access denied for {_name.Repository}, repository does not exist or may require 'docker login': {errors ?? $"{what}: {(int)status}"}"),
        HttpStatusCode.NotFound when what.Contains("/manifests/", StringComparison.Ordinal) => new ImageException(ImageError.NotFound, $"manifest for {_name} not found: {errors ?? $"{what}: 404"}"),
        _ => new ImageException(
            status == HttpStatusCode.NotFound ? ImageError.NotFound : ImageError.Refused,
            $"{what}: the registry answered {(int)status}{(errors is null ? "" : $": {errors}")}")
        {
            IsTransient = IsTransient(status),
        },
    };

    /// <summary>The body of an answer that is a document.</summary>
    /// <exception cref="ImageException">It is too long, takes too long, or the connection broke.</exception>
    public async Task<byte[]> ReadAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(s_timeout, Time, cancellationToken);
        try
        {
            await using var body = await response.Content.ReadAsStreamAsync(deadline.Token);
            var bytes = new MemoryStream();
            var buffer = new byte[1 << 16];
            while (await body.ReadAsync(buffer, deadline.Token) is > 0 and var count)
            {
                bytes.Write(buffer, 0, count);
                if (bytes.Length > RegistryRepository.MaxDocumentBytes)
                {
                    throw new ImageException(ImageError.Invalid, $"the registry {_name.Domain} sent a document of more than {RegistryRepository.MaxDocumentBytes >> 20} MiB");
                }
            }

            return bytes.ToArray();
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ImageException(ImageError.Unreachable, $"the registry {_name.Domain} did not complete its answer in time");
        }
        catch (Exception e) when (e is IOException or HttpRequestException)
        {
            throw new ImageException(ImageError.Unreachable, $"the registry {_name.Domain} broke the connection: {e.Message}", e);
        }
    }

    private sealed class Provider(RegistryCredentials? credentials) : ICredentialProvider
    {
        public Task<Credential> ResolveCredentialAsync(string registry, CancellationToken cancellationToken) => Task.FromResult(
            new Credential(credentials?.UserName, credentials?.Password, credentials?.IdentityToken, credentials?.RegistryToken));
    }

    /// <summary>A registry may name any server for its tokens, as with Docker, but one that is asked with TLS only a server with TLS.</summary>
    private sealed class Realms : IRealmValidator
    {
        public Task<bool> IsRealmAllowedAsync(Uri registryUri, Uri realmUri, CancellationToken cancellationToken) =>
            Task.FromResult(realmUri.Scheme == Uri.UriSchemeHttps || (realmUri.Scheme == Uri.UriSchemeHttp && registryUri.Scheme == Uri.UriSchemeHttp));
    }
}

/// <summary>The scope of the tokens that a connection requests.</summary>
internal enum RegistryAccess
{
    /// <summary>No repository, as for a login.</summary>
    None,

    /// <summary>Reading the repository.</summary>
    Pull,

    /// <summary>Reading and writing it.</summary>
    Push,
}
