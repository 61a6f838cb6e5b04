using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using Platform = SwarmNet.Engine.Registry.Platform;

namespace SwarmNet.Features.Builds;

/// <summary>
/// The parameters of <c>POST /build</c>. <c>rm</c> and <c>forcerm</c> have nothing to decide, because steps are no containers of the node.
/// </summary>
internal static class BuildQuery
{
    private const string UseBuildx = "it needs BuildKit, so install buildx, or set DOCKER_BUILDKIT=0";

    // Clients send most parameters even when they are not set, with one of the harmless values.
    private static readonly (string Name, string[] Harmless, string Remedy)[] s_refused =
    [
        ("version", ["1", "2"], "it is 1 or 2"),

        // dockerode asks for version 2, but sends its whole context here and has nothing else in its session. Docker's CLI before version
        // 23 has files and secrets there, and always names its build.
        ("buildid", [], UseBuildx),
        ("outputs", ["null", "[]"], UseBuildx),
        ("remote", [], "download or clone the context, and build from that folder"),
        ("cachefrom", ["null", "[]"], "leave it out, since builds use the node's build cache only"),
        ("cgroupparent", [], "leave it out, since builds run below the daemon's cgroup-parent"),
        ("isolation", ["default"], "it applies to Windows only"),
        ("securityopt", [], "it applies to Windows only"),
    ];

    private static readonly (string Name, string Flag)[] s_numbers =
    [
        ("memory", "memory"), ("memswap", "memory-swap"), ("shmsize", "shm-size"),
        ("cpushares", "cpu-shares"), ("cpuperiod", "cpu-period"), ("cpuquota", "cpu-quota"),
    ];

    public static NodeBuildRequest Read(ApiRequest request)
    {
        foreach (var (name, harmless, remedy) in s_refused)
        {
            if (request.Query(name) is { Length: > 0 } value && !harmless.Contains(value))
            {
                throw new ApiException(400, $"the build option {name}={value} is not supported: {remedy}");
            }
        }

        if (request.QueryFlag("squash"))
        {
            throw new ApiException(400, "the build option squash is not supported: use a multi-stage build");
        }

        if (request.Http.Request.Query.Any(parameter => parameter.Value.Any(value => value!.Contains('\0', StringComparison.Ordinal))))
        {
            throw new ApiException(400, "a build option has a NUL character");
        }

        return new NodeBuildRequest
        {
            Dockerfile = request.Query("dockerfile"),
            Tags = [.. All(request, "t")],
            Target = request.Query("target"),
            Arguments = Map(request, "buildargs"),
            Labels = Map(request, "labels"),
            Platform = request.Query("platform") is { Length: > 0 } platform ? Platform.Parse(platform) : null,
            AlwaysPull = request.QueryFlag("pull"),
            Credentials = Credentials(request.Http.Request.Headers),
            Network = request.Query("networkmode") is { Length: > 0 } network ? network : "default",
            Hosts = [.. All(request, "extrahosts").Select(Host)],
            HasAttachments = request.QueryFlag("swarmnet.attachments"),
            Secrets = [.. All(request, "swarmnet.secret")],
            Contexts = Map(request, "swarmnet.contexts"),
            HasSsh = request.QueryFlag("swarmnet.ssh"),
            Flags = [.. Flags(request)],
        };
    }

    private static (string Name, string Address) Host(string entry)
    {
        var pair = HostConfigJson.Host(entry).Split(' ', 2);
        return (pair[1], pair[0]);
    }

    private static IEnumerable<string> All(ApiRequest request, string name) =>
        request.Http.Request.Query[name].OfType<string>().Where(value => value.Length > 0);

    private static IEnumerable<string> Flags(ApiRequest request) =>
    [
        .. request.QueryFlag("nocache") ? ["--no-cache"] : (string[])[],
        .. All(request, "cpusetcpus").Select(set => $"--cpuset-cpus={set}"),
        .. All(request, "cpusetmems").Select(set => $"--cpuset-mems={set}"),
        .. from limit in s_numbers
           from text in All(request, limit.Name)
           let number = long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var parsed) ? parsed
               : throw new ApiException(400, $"the build option {limit.Name} must be an integer, not \"{text}\"")
           where number != 0
           select FormattableString.Invariant($"--{limit.Flag}={number}"),
        .. Json(request, "ulimits").Objects("ulimits", "Ulimit")
            .Select(limit => FormattableString.Invariant($"--ulimit={limit.String("Name")}={limit.Int64("Soft")}:{limit.Int64("Hard")}")),
    ];

    private static GoObject Json(ApiRequest request, string name) => request.Query(name) is not { Length: > 0 } text ? GoObject.Empty
        : GoJsonSyntax.Check(Encoding.UTF8.GetBytes(text), "unexpected EOF") is { } error
            ? throw new ApiException(400, $"error reading {name}: {error}")
            : GoObject.Parse(Encoding.UTF8.GetBytes($"{{\"{name}\":{text}}}"), "ImageBuildOptions");

    /// <summary>A null value means that the client has none, so the Dockerfile's default applies.</summary>
    private static Dictionary<string, string> Map(ApiRequest request, string name)
    {
        var json = Json(request, name);
        var map = json.Map(name);
        if (map.Any(entry => entry.Key.Length == 0 || entry.Key.AsSpan().ContainsAny('=', '\0')
            || entry.Value.Contains('\0', StringComparison.Ordinal)))
        {
            throw new ApiException(400, $"error reading {name}: a name is empty or has \"=\", or a text has a NUL character");
        }

        using var document = JsonDocument.Parse(json.Raw(name) ?? "{}");
        foreach (var unset in document.RootElement.EnumerateObject().Where(entry => entry.Value.ValueKind == JsonValueKind.Null))
        {
            map.Remove(unset.Name);
        }

        return map;
    }

    /// <summary>As in Docker, a header that cannot be read counts as none: public images need no credentials.</summary>
    private static Dictionary<string, RegistryCredentials> Credentials(IHeaderDictionary headers)
    {
        var found = new Dictionary<string, RegistryCredentials>(StringComparer.Ordinal);
        try
        {
            // dockerode's version 2 offers one login in its session, and repeats it in this header.
            if (Decode(headers["X-Registry-Auth"]) is JsonObject own
                && RegistryCredentials.ParseLogin(Encoding.UTF8.GetBytes(own.ToJsonString())) is (var registry, { } one))
            {
                found[registry] = one;
            }

            foreach (var (server, entry) in Decode(headers["X-Registry-Config"]) as JsonObject ?? [])
            {
                var login = entry as JsonObject ?? [];
                login["serveraddress"] = server;
                if (RegistryCredentials.ParseLogin(Encoding.UTF8.GetBytes(login.ToJsonString())) is (var domain, { } credentials))
                {
                    found[domain] = credentials;
                }
            }
        }
        catch (Exception e) when (e is FormatException or JsonException or ArgumentException or ImageException)
        {
            // The entries before the damage still count.
        }

        return found;

        static JsonNode? Decode(string? header)
        {
            try
            {
                return JsonNode.Parse(Base64Url.DecodeFromChars((header ?? "").Replace('+', '-').Replace('/', '_').TrimEnd('=')));
            }
            catch (Exception e) when (e is FormatException or JsonException)
            {
                return null;
            }
        }
    }
}
