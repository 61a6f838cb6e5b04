using SwarmNet.Engine.Images;

namespace SwarmNet.Engine.Registry;

/// <summary>One way to a registry.</summary>
/// <param name="Root">Scheme, host and port, and for mirrors perhaps a path.</param>
/// <param name="Credentials">Who asks there; mirrors get no credentials of Docker Hub.</param>
/// <param name="IsVerified">Whether the certificate has to be vouched for.</param>
internal sealed record RegistryEndpoint(Uri Root, RegistryCredentials? Credentials, bool IsVerified)
{
    /// <summary>Any failure of a mirror leads to the next endpoint.</summary>
    public bool IsMirror { get; init; }

    /// <summary>The ways to the registry of a name, in the order in which they are tried.</summary>
    public static IReadOnlyList<RegistryEndpoint> Of(string domain, RegistryCredentials? credentials, RegistryOptions options)
    {
        if (domain == ImageReference.DefaultDomain)
        {
            return
            [
                .. options.Mirrors.Select(
                    mirror => new RegistryEndpoint(mirror, null, !options.IsInsecure(mirror.Authority)) { IsMirror = true }),
                new(options.Hub, credentials, IsVerified: true),
            ];
        }

        var encrypted = Uri.TryCreate($"https://{domain}", UriKind.Absolute, out var root)
            ? new RegistryEndpoint(root, credentials, IsVerified: true)
            : throw new ImageException(ImageError.Invalid, $"the registry {domain} is not a valid host and port");
        return options.IsInsecure(domain)
            ? [encrypted with { IsVerified = false }, encrypted with { Root = new Uri($"http://{domain}"), IsVerified = false }]
            : [encrypted];
    }
}
