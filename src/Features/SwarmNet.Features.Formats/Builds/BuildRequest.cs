using Platform = SwarmNet.Engine.Registry.Platform;

namespace SwarmNet.Features.Builds;

/// <summary>What a client asks of one build.</summary>
internal record BuildRequest
{
    /// <summary>The Dockerfile's path in the context; empty for the default.</summary>
    public string Dockerfile { get; init; } = "";

    public IReadOnlyList<string> Tags { get; init; } = [];

    /// <summary>The stage to build; empty for the last.</summary>
    public string Target { get; init; } = "";

    public IReadOnlyDictionary<string, string> Arguments { get; init; } = new Dictionary<string, string>();

    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>Null for this machine's.</summary>
    public Platform? Platform { get; init; }

    /// <summary>Pull base images even if the node has them.</summary>
    public bool AlwaysPull { get; init; }

    /// <summary>The network of <c>RUN</c> steps.</summary>
    public string Network { get; init; } = "default";

    /// <summary>Additional entries of <c>/etc/hosts</c>. An address may be <c>host-gateway</c>.</summary>
    public IReadOnlyList<(string Name, string Address)> Hosts { get; init; } = [];

    /// <summary>The context has <see cref="ContextLayout.Attachments"/>, and the client has left out the ignored files.</summary>
    public bool HasAttachments { get; init; }

    /// <summary>The IDs of the attached secrets.</summary>
    public IReadOnlyList<string> Secrets { get; init; } = [];

    /// <summary>Additional contexts by name: a URL such as <c>docker-image://NAME</c>, or else a folder that is attached.</summary>
    public IReadOnlyDictionary<string, string> Contexts { get; init; } = new Dictionary<string, string>();

    /// <summary>The user has asked for an SSH agent, which the daemon cannot reach.</summary>
    public bool HasSsh { get; init; }

    /// <summary>Flags that go to <c>buildah build</c> as they are: resource limits and cache use.</summary>
    public IReadOnlyList<string> Flags { get; init; } = [];

    public static bool IsProxy(string argument) =>
        argument.ToUpperInvariant() is "HTTP_PROXY" or "HTTPS_PROXY" or "FTP_PROXY" or "NO_PROXY" or "ALL_PROXY";

    /// <summary>Whether <c>STOPSIGNAL</c> may name this. Only the node that builds can tell.</summary>
    public virtual bool IsSignal(string text) => true;
}
