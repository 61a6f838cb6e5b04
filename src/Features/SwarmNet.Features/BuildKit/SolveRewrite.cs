using SwarmNet.Features.BuildKit.Wire;
using Platform = SwarmNet.Engine.Registry.Platform;

namespace SwarmNet.Features.BuildKit;

/// <summary>Turns a build that buildx has made for Docker's daemon into one that a plain BuildKit can run. Pure.</summary>
internal sealed class SolveRewrite
{
    private const string DigestKey = "containerimage.digest";
    private const string ConfigDigestKey = "containerimage.config.digest";

    // Only the exporter "image" knows these.
    private static readonly string[] s_registryKeys =
        ["push", "push-by-digest", "registry.insecure", "unpack", "store", "dangling-name-prefix", "name-canonical"];

    private readonly bool _pushes;

    /// <summary>
    /// The exporter <c>moby</c> exists only in Docker's daemon. It becomes an archive, which the relay loads, and a push if it asks for
    /// one. Each exporter keeps its index, by which the client knows its own.
    /// </summary>
    public SolveRewrite(SolveRequest request)
    {
        Request = request.Clone();
        if (Request is { Exporters.Count: 0, LegacyExporter: "moby" })
        {
            Request.Exporters.Add(new Exporter { Type = "moby", Attributes = { Request.LegacyExporterAttributes } });
        }

        foreach (var (index, exporter) in Request.Exporters.Index().Where(one => one.Item.Type == "moby").ToList())
        {
            Request.LegacyExporter = "";
            Request.LegacyExporterAttributes.Clear();
            if (Flag(exporter, "push") == true)
            {
                // The last exporter's digest is the one that the client is told.
                Request.Exporters.Add(Push(exporter));
                _pushes = true;
            }

            Request.Exporters[index] = Archive(exporter);
            LoadedExporters.Add(index);
        }

        _pushes |= Request.Exporters.Any(exporter => exporter.Type == "image");
    }

    public SolveRequest Request { get; }

    /// <summary>The indexes of the exporters whose archives go into the node's images.</summary>
    public HashSet<int> LoadedExporters { get; } = [];

    /// <summary>The platform whose local images <c>FROM</c> finds; null if it must ask the registries.</summary>
    public Platform? PlatformOfLocalBases()
    {
        var attributes = Request.FrontendAttributes;
        if (attributes.GetValueOrDefault("image-resolve-mode") != "local")
        {
            return null;
        }

        // A client's own policy judges names in registries, and must see them as they are.
        if (Request.SourcePolicy is not null || Request.SourcePolicySession.Length > 0)
        {
            return null;
        }

        // A node has one image for a name, which cannot serve several platforms.
        return attributes.GetValueOrDefault("platform", "").Split(',') switch
        {
            [""] => Platform.Host,
            [var one] => Platform.Parse(one),
            _ => null,
        };
    }

    /// <summary>For a BuildKit in a container; null unless the build asks for the host's network.</summary>
    public StatusResponse? HostNetworkWarning()
    {
        const string Text = "the network \"host\" is that of BuildKit's container, and not the node's: "
            + "reach the node with --add-host NAME:host-gateway, or build with DOCKER_BUILDKIT=0";

        // Clients show only the warnings of steps that they know.
        var step = new StatusResponse.Types.Step
        {
            Digest = "sha256:" + new string('0', 64),
            Name = "[internal] check the network",
            Started = new(),
            Completed = new(),
        };
        return Request.Entitlements.Contains("network.host")
            ? new() { Steps = { step }, Warnings = { new StatusResponse.Types.Warning { Step = step.Digest, Level = 1, Text = Text } } }
            : null;
    }

    /// <summary>buildx gives the digest as the image's ID. The node knows an image by the digest of its configuration.</summary>
    public void NameResult(SolveResponse response, string imageId)
    {
        response.Results[ConfigDigestKey] = imageId;
        if (!_pushes)
        {
            response.Results[DigestKey] = imageId;
        }
    }

    /// <summary>As Go's <c>ParseBool</c> reads it. A key without a value is true for BuildKit.</summary>
    private static bool? Flag(Exporter exporter, string key) =>
        exporter.Attributes.TryGetValue(key, out var text) ? text is "" or "1" or "t" or "T" or "true" or "TRUE" or "True" : null;

    private static Exporter Archive(Exporter moby) => new()
    {
        Type = "oci",
        Attributes = { moby.Attributes.Where(one => one.Key != "tar" && !s_registryKeys.Contains(one.Key)).ToDictionary() },
    };

    private static Exporter Push(Exporter moby)
    {
        var push = new Exporter { Type = "image", Attributes = { moby.Attributes } };

        // Otherwise the layers of a local base would leave uncompressed.
        push.Attributes.TryAdd("force-compression", "true");
        return push;
    }
}
