using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using SwarmNet.Engine.Registry;

namespace SwarmNet.Features.BuildKit;

/// <summary>What the daemon's own BuildKit is started with: the bound of its cache, and the node's registry settings. Pure.</summary>
internal sealed record BuildKitConfig(string Image, string Toml, IReadOnlyList<string> Environment)
{
    /// <summary>Changes with any part.</summary>
    public string Fingerprint =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', [Image, Toml, .. Environment]))));

    public static BuildKitConfig Of(string image, RegistryOptions registries)
    {
        var mirrors = registries.Mirrors.Select(mirror => Quote(mirror.Authority + mirror.AbsolutePath.TrimEnd('/'))).ToList();

        // BuildKit takes no ranges of addresses.
        var insecure = registries.InsecureRegistries.Where(entry => !IPNetwork.TryParse(entry, out _))
            .Concat(registries.Mirrors.Where(mirror => mirror.Scheme == "http").Select(mirror => mirror.Authority)).Distinct().ToList();
        List<string> lines =
            ["[worker.oci]", "gc = true", "reservedSpace = \"1GiB\"", "maxUsedSpace = \"10GiB\"", "minFreeSpace = \"10%\""];
        foreach (var registry in insecure.Union(mirrors.Count > 0 ? ["docker.io"] : []))
        {
            lines.Add($"[registry.{Quote(registry)}]");
            lines.AddRange(insecure.Contains(registry) ? ["http = true", "insecure = true"] : []);
            lines.AddRange(registry == "docker.io" ? [$"mirrors = [{string.Join(", ", mirrors)}]"] : []);
        }

        var (http, https, exceptions) = registries.DescribeProxies();
        (string Name, string Value)[] proxies = [("HTTP_PROXY", http), ("HTTPS_PROXY", https), ("NO_PROXY", exceptions)];

        // Every role may inspect a container, so a proxy's login is not passed on.
        return new(image, string.Join('\n', lines) + "\n",
            [.. proxies.Where(proxy => proxy.Value.Length > 0).Select(proxy => $"{proxy.Name}={WithoutLogin(proxy.Value)}")]);
    }

    private static string WithoutLogin(string proxy) => proxy.Replace("xxxxx:xxxxx@", "", StringComparison.Ordinal);

    private static string Quote(string text) => $"\"{JsonEncodedText.Encode(text)}\"";
}
