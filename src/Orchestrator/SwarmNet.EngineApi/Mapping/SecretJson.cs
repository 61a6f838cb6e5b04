using System.Text.Json;
using Google.Protobuf;
using SwarmNet.EngineApi.Json;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Mapping;

/// <summary>Secrets and configs. A secret's data goes in and never comes out.</summary>
internal static class SecretJson
{
    private static readonly JsonTable<SecretSpec> s_secretSpec = new()
    {
        { CommonJson.Annotations, s => s.Annotations, (s, v) => s.Annotations = v },
        { "Data", _ => ByteString.Empty, (s, v) => s.Data = v },
        { "Driver", CommonJson.Driver, s => s.Driver, (s, v) => s.Driver = v },
        { "Templating", CommonJson.Driver, s => s.Templating, (s, v) => s.Templating = v },
    };

    private static readonly JsonTable<ConfigSpec> s_configSpec = new()
    {
        { CommonJson.Annotations, c => c.Annotations, (c, v) => c.Annotations = v },
        { "Data", c => c.Data, (c, v) => c.Data = v },
        { "Templating", CommonJson.Driver, c => c.Templating, (c, v) => c.Templating = v },
    };

    private static readonly JsonTable<Secret> s_secret =
        new() { { "ID!", s => s.Id }, { CommonJson.Meta, s => s.Meta }, { "Spec!", s_secretSpec, s => s.Spec } };

    private static readonly JsonTable<Config> s_config =
        new() { { "ID!", c => c.Id }, { CommonJson.Meta, c => c.Meta }, { "Spec!", s_configSpec, c => c.Spec } };

    public static void Write(Utf8JsonWriter json, Secret secret) => s_secret.Write(json, secret);

    public static void Write(Utf8JsonWriter json, Config config) => s_config.Write(json, config);

    public static SecretSpec ReadSecret(GoObject body) => s_secretSpec.Read(body);

    public static ConfigSpec ReadConfig(GoObject body) => s_configSpec.Read(body);
}
