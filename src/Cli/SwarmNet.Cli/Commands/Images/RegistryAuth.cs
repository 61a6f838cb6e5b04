using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Commands;

/// <summary>Credentials of <c>docker login</c> as the engine takes them: X-Registry-Auth.</summary>
internal static class RegistryAuth
{
    /// <summary>The header for an image's registry; empty when nothing is known of it.</summary>
    public static KeyValuePair<string, string>[] Headers(DockerConfig config, string image)
    {
        return new CredentialStore(config).Find(CredentialStore.Key(ImageParts.Split(image).Domain)) is { } credentials
            ? [new("X-Registry-Auth", Encode(JsonSerializer.SerializeToUtf8Bytes(credentials, EngineJson.Default.AuthConfig)))]
            : [];
    }

    /// <summary>The header of a build, which may pull from any registry.</summary>
    public static KeyValuePair<string, string>[] AllHeaders(DockerConfig config)
    {
        var (store, all) = (new CredentialStore(config), new JsonObject());
        foreach (var key in store.Keys())
        {
            if (store.Find(key) is { } credentials)
            {
                all[key] = JsonSerializer.SerializeToNode(credentials, EngineJson.Default.AuthConfig);
            }
        }

        return all.Count > 0 ? [new("X-Registry-Config", Encode(Encoding.UTF8.GetBytes(all.ToJsonString())))] : [];
    }

    /// <summary>In the alphabet for addresses (RFC 4648, section 5) and padded: a stock engine takes what is not padded for nobody's.</summary>
    private static string Encode(byte[] json) => Convert.ToBase64String(json).Replace('+', '-').Replace('/', '_');
}
