using SwarmNet.EngineApi.Http;

namespace SwarmNet.EngineApi;

/// <summary>The <c>User-Agent</c> that the daemon sends to registries, in Docker's format.</summary>
public static class RegistryUserAgent
{
    private const int MaxClientChars = 256;

    private static readonly string s_own = $"docker/{ProductVersion.Docker} swarmnet/{ProductVersion.Current.Version} os/linux";
    private static readonly AsyncLocal<string?> s_withClient = new();

    /// <summary>The daemon's own. While an API request talks to a registry, that client's follows as <c>UpstreamClient(…)</c>.</summary>
    public static string Current => s_withClient.Value ?? s_own;

    /// <summary>The handler, with its client in <see cref="Current"/>. It must start no work that outlives the request.</summary>
    internal static Func<ApiRequest, Task> PassOn(Func<ApiRequest, Task> handler) => async request =>
    {
        s_withClient.Value = For(request.Http.Request.Headers.UserAgent.ToString());
        await handler(request);
    };

    /// <inheritdoc cref="PassOn(Func{ApiRequest, Task})"/>
    internal static ApiRoute PassOn(ApiRoute route) => route.WithHandler(PassOn(route.Handler));

    private static string For(string client) => client.Length == 0 ? s_own
        : $"{s_own} UpstreamClient({string.Concat(client.Take(MaxClientChars).Select(Escape))})";

    private static string Escape(char letter) => letter switch
    {
        '(' or ')' or ';' or '\\' => $"\\{letter}",
        >= ' ' and <= '~' => $"{letter}",
        _ => "?",
    };
}
