using System.Net.Http.Headers;
using System.Text.Json;
using SwarmNet.Engine.Images;

namespace SwarmNet.Engine.Registry;

/// <summary>
/// A repository in a registry, by the OCI distribution specification 1.1. The requests are made here and not by Oras, because it cannot ask for the rest of a
/// blob. All failures are <see cref="ImageException"/>s that say which registry answered what.
/// </summary>
internal sealed partial class RegistryRepository(ImageReference name, RegistryConnection connection) : IDisposable
{
    /// <summary>Bytes of the longest manifest or configuration that is read.</summary>
    public const int MaxDocumentBytes = 4 << 20;

    private const int MaxNames = 10_000;

    private static readonly string[] s_manifestTypes =
    [
        "application/vnd.oci.image.index.v1+json", "application/vnd.docker.distribution.manifest.list.v2+json",
        "application/vnd.oci.image.manifest.v1+json", "application/vnd.docker.distribution.manifest.v2+json",
    ];

    /// <summary>Asks for something by each way to the repository until one has it. Who calls disposes the repository.</summary>
    /// <param name="name">The repository and what is wanted of it.</param>
    /// <param name="credentials">Who asks; null for anybody.</param>
    /// <param name="options">How registries are reached.</param>
    /// <param name="ask">The question.</param>
    /// <param name="cancellationToken">Cancellation.</param>
    /// <param name="isPush">Whether something is to be stored there.</param>
    /// <exception cref="ImageException">The last answer.</exception>
    public static async Task<(RegistryRepository Repository, T Answer)> AskAsync<T>(
        ImageReference name, RegistryCredentials? credentials, RegistryOptions options, Func<RegistryRepository, Task<T>> ask, CancellationToken cancellationToken,
        bool isPush = false)
    {
        var endpoints = RegistryEndpoint.Of(name.Domain, credentials, options);
        for (var i = 0; ; i++)
        {
            var repository = new RegistryRepository(name, new RegistryConnection(name, endpoints[i], options, isPush));
            try
            {
                return (repository, await ask(repository));
            }
            catch (ImageException e) when (i + 1 < endpoints.Count && (endpoints[i].Root.Host != endpoints[^1].Root.Host || e.Error == ImageError.Unreachable))
            {
                repository.Dispose(); // a mirror need not have everything; a registry that answered has said its word
            }
            catch
            {
                repository.Dispose();
                throw;
            }
        }
    }

    /// <summary>Whether there is a registry that takes the credentials; throws with its answer when it does not.</summary>
    public async Task<bool> PingAsync(CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, connection.Base);
        using var response = await connection.SendAsync(request, cancellationToken);
        return true;
    }

    /// <summary>All tags.</summary>
    public Task<IReadOnlyList<string>> TagsAsync(CancellationToken cancellationToken) =>
        ListAsync(connection.Address("tags/list"), body => RegistryJson.Read(body, RegistryJson.Default.TagList)?.Tags, cancellationToken);

    /// <summary>The paths of all repositories in the registry.</summary>
    public Task<IReadOnlyList<string>> CatalogAsync(CancellationToken cancellationToken)
    {
        connection.AllowCatalog();
        return ListAsync(new Uri(connection.Base, "_catalog?n=1000"), body => RegistryJson.Read(body, RegistryJson.Default.Catalog)?.Repositories, cancellationToken);
    }

    /// <summary>The digest that the registry has for the name's tag, without what counts as a pull; null when it does not say.</summary>
    public async Task<string?> DigestAsync(CancellationToken cancellationToken)
    {
        using var request = ManifestRequest(HttpMethod.Head, name.Tag!);
        using var response = await connection.SendAsync(request, cancellationToken);
        return response.Headers.TryGetValues("Docker-Content-Digest", out var digests) ? digests.First() : null;
    }

    /// <summary>The manifest or index that the name stands for.</summary>
    public Task<RegistryDocument> ManifestAsync(CancellationToken cancellationToken) => ManifestAsync(name.Digest ?? name.Tag!, cancellationToken);

    /// <summary>The manifest or index of a tag or digest.</summary>
    public async Task<RegistryDocument> ManifestAsync(string reference, CancellationToken cancellationToken)
    {
        using var request = ManifestRequest(HttpMethod.Get, reference);
        using var response = await connection.SendAsync(request, cancellationToken);
        var body = await connection.ReadAsync(response, cancellationToken);
        var digest = ImageStore.Digest(body);
        if (reference.StartsWith("sha256:", StringComparison.Ordinal) && reference != digest)
        {
            throw new ImageException(ImageError.Invalid, $"the registry {name.Domain} sent the manifest {digest} for {reference}");
        }

        return new RegistryDocument(response.Content.Headers.ContentType?.MediaType ?? "", digest, body);
    }

    /// <summary>A small blob, such as an image's configuration, whole and checked.</summary>
    public async Task<byte[]> DocumentAsync(OciDescriptor blob, CancellationToken cancellationToken)
    {
        using var response = await BlobAsync(blob.Digest, 0, cancellationToken);
        var body = await connection.ReadAsync(response, cancellationToken);
        var digest = ImageStore.Digest(body);
        return digest == blob.Digest ? body : throw new ImageException(ImageError.Invalid, $"the registry {name.Domain} sent the blob {digest} for {blob.Digest}");
    }

    /// <summary>A blob from a byte on. A registry that cannot do that answers 200 with all of it, where others answer 206.</summary>
    public Task<HttpResponseMessage> BlobAsync(string digest, long from, CancellationToken cancellationToken)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, connection.Address($"blobs/{digest}"));
        request.Headers.Range = from == 0 ? null : new RangeHeaderValue(from, null);
        return connection.SendAsync(request, cancellationToken);
    }

    public void Dispose() => connection.Dispose();

    private async Task<IReadOnlyList<string>> ListAsync(Uri first, Func<byte[], IReadOnlyList<string>?> read, CancellationToken cancellationToken)
    {
        var names = new List<string>();
        for (var page = first; page is not null;)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, page);
            using var response = await connection.SendAsync(request, cancellationToken);
            names.AddRange(read(await connection.ReadAsync(response, cancellationToken)) ?? []);

            // RFC 8288, as the specification wants it: <URL>; rel="next".
            var next = response.Headers.TryGetValues("Link", out var links) ? links.First().Split('>')[0].TrimStart('<') : null;
            page = next is null || names.Count > MaxNames ? null : new Uri(page, next);
        }

        return names;
    }

    private HttpRequestMessage ManifestRequest(HttpMethod method, string reference)
    {
        var request = new HttpRequestMessage(method, connection.Address($"manifests/{reference}"));
        foreach (var type in s_manifestTypes)
        {
            request.Headers.Accept.ParseAdd(type);
        }

        return request;
    }
}

/// <summary>A manifest or index as it came.</summary>
/// <param name="MediaType">Its content type.</param>
/// <param name="Digest">The digest of <paramref name="Bytes"/>.</param>
/// <param name="Bytes">The JSON.</param>
internal sealed record RegistryDocument(string MediaType, string Digest, byte[] Bytes)
{
    /// <summary>Reads manifest and index alike.</summary>
    /// <exception cref="ImageException">It is neither.</exception>
    public OciManifest Parse()
    {
        try
        {
            var manifest = JsonSerializer.Deserialize(Bytes, ImageJson.Default.OciManifest);
            if (manifest is { Config: { } config, Layers: { } layers } && layers.Append(config).All(blob => ImageStore.IsDigest(blob.Digest)))
            {
                return manifest;
            }

            if (manifest is { Manifests: { } several } && several.All(one => ImageStore.IsDigest(one.Digest)))
            {
                return manifest;
            }
        }
        catch (JsonException e)
        {
            throw new ImageException(ImageError.Invalid, $"the manifest {Digest} is not the JSON it should be: {e.Message}", e);
        }

        throw new ImageException(ImageError.Invalid, $"the manifest {Digest} ({MediaType}) is of no kind that is known: push the image again with a newer client");
    }
}
