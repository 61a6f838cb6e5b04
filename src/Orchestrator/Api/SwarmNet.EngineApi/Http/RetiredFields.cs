using System.Text.Json.Nodes;

namespace SwarmNet.EngineApi.Http;

/// <summary>
/// The members that newer versions of the API no longer return. The writers keep them for older versions, and for requests without a
/// version, which scripts written against an earlier release send.
/// </summary>
internal static class RetiredFields
{
    // A name with a question mark is only left out when its value is empty.
    private static readonly (string Route, int Since, string Parent, string Names)[] s_all =
    [
        ("/info", 50, "", "BridgeNfIptables BridgeNfIp6tables"),
        ("/images/{name*}/json", 50, "Config", "Hostname Domainname AttachStdin AttachStdout AttachStderr Tty OpenStdin StdinOnce Image"),
        ("/images/{name*}/json", 50, "Config", "NetworkDisabled MacAddress StopTimeout"),
        ("/images/{name*}/json", 52, "Config", "Cmd? Entrypoint? Env? Labels? OnBuild? User? Volumes? WorkingDir?"),
        ("/images/{name*}/json", 52, "", "Parent? Comment? DockerVersion? Author?"),
        ("/containers/{id}/json", 52, "Config", "OnBuild? MacAddress"),
        ("/containers/{id}/json", 52, "HostConfig", "KernelMemoryTCP"),
        ("/containers/{id}/json", 52, "NetworkSettings", "Bridge HairpinMode LinkLocalIPv6Address LinkLocalIPv6PrefixLen EndpointID Gateway"),
        ("/containers/{id}/json", 52, "NetworkSettings", "SecondaryIPAddresses SecondaryIPv6Addresses GlobalIPv6Address GlobalIPv6PrefixLen"),
        ("/containers/{id}/json", 52, "NetworkSettings", "IPAddress IPPrefixLen IPv6Gateway MacAddress"),
    ];

    /// <summary>The answer of a route without what the request's version has retired; null when it stays as it is.</summary>
    public static JsonNode? Remove(ApiRequest request, string route, ReadOnlySpan<byte> json)
    {
        JsonNode? root = null;
        foreach (var (_, _, parent, names) in s_all.Where(row => row.Route == route && request.Names(row.Since)))
        {
            root ??= JsonNode.Parse(json)!;
            var members = (parent.Length == 0 ? root : root[parent]) as JsonObject ?? [];
            foreach (var name in names.Split(' ').Where(name => name[^1] != '?' || IsEmpty(members[name[..^1]])))
            {
                members.Remove(name.TrimEnd('?'));
            }
        }

        return root;
    }

    private static bool IsEmpty(JsonNode? value) => value?.ToJsonString() is null or "\"\"" or "[]" or "{}";
}
