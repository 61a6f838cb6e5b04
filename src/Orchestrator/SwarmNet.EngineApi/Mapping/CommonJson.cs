using System.Text.Json;
using SwarmNet.EngineApi.Json;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Mapping;

/// <summary>Parts that several objects have.</summary>
internal static class CommonJson
{
    public static readonly JsonTable<Protocol.Version> Version = new() { { "Index", v => v.Index } };

    public static readonly JsonTable<Meta> Meta = new()
    {
        { "Version!", Version, m => m.Version },
        { "CreatedAt!", m => m.CreatedAt },
        { "UpdatedAt!", m => m.UpdatedAt },
    };

    public static readonly JsonTable<Annotations> Annotations = new()
    {
        { "Name", a => a.Name, (a, v) => a.Name = v },
        { "Labels!", a => a.Labels },
    };

    public static readonly JsonTable<Driver> Driver = new("Driver")
    {
        { "Name", d => d.Name, (d, v) => d.Name = v },
        { "Options", d => d.Options },
    };

    public static readonly JsonTable<Platform> Platform = new("Platform")
    {
        { "Architecture", p => p.Architecture, (p, v) => p.Architecture = v },
        { "OS", p => p.Os, (p, v) => p.Os = v },
    };

    private static readonly JsonTable<DiscreteGenericResource> s_discrete = new("DiscreteGenericResource")
    {
        { "Kind", r => r.Kind, (r, v) => r.Kind = v },
        { "Value", r => r.Value, (r, v) => r.Value = v },
    };

    private static readonly JsonTable<NamedGenericResource> s_named = new("NamedGenericResource")
    {
        { "Kind", r => r.Kind, (r, v) => r.Kind = v },
        { "Value", r => r.Value, (r, v) => r.Value = v },
    };

    public static readonly JsonTable<GenericResource> GenericResource = new("GenericResource")
    {
        { "DiscreteResourceSpec", s_discrete, r => r.DiscreteResourceSpec, (r, v) => r.DiscreteResourceSpec = v },
        { "NamedResourceSpec", s_named, r => r.NamedResourceSpec, (r, v) => r.NamedResourceSpec = v },
    };

    public static readonly JsonTable<Resources> Resources = new("Resources")
    {
        { "NanoCPUs", r => r.NanoCpus, (r, v) => r.NanoCpus = v },
        { "MemoryBytes", r => r.MemoryBytes, (r, v) => r.MemoryBytes = v },
        { "GenericResources", GenericResource, r => r.Generic },
    };

    public static readonly JsonTable<NodeTLSInfo> Tls = new()
    {
        { "TrustRoot", t => t.TrustRoot.ToStringUtf8() },
        { "CertIssuerSubject", t => t.CertIssuerSubject },
        { "CertIssuerPublicKey", t => t.CertIssuerPublicKey },
    };

    public static void GenericResources(Utf8JsonWriter json, string name, IReadOnlyList<GenericResource> resources) =>
        json.ListIfAny(name, resources, GenericResource.Write);
}
