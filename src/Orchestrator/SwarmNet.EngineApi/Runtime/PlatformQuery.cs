using System.Text;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>The parameter by which image routes choose a platform since API 1.48. As in Docker's classic store, an image has one.</summary>
internal static class PlatformQuery
{
    /// <summary>Null when the request names none, or its version is older than 1.<paramref name="since"/>.</summary>
    public static Platform? Platform(this ApiRequest request, int since, string name = "platform") =>
        request.Http.Request.Query[name].Where(text => request.Has(since) && text is { Length: > 0 }).ToList() switch
        {
            [] => null,
            [var text] => Parse(text!),
            _ => throw new ApiException(400, "multiple platforms are not supported: an image of this engine has one"),
        };

    /// <summary>The image, unless it is for another platform.</summary>
    public static ImageRecord Inspect(this IImageStore store, string name, Platform? wanted)
    {
        var image = store.Inspect(name);
        return wanted?.Mismatch(name, image.Config) is { } mismatch ? throw new ApiException(404, mismatch) : image;
    }

    private static Platform Parse(string text)
    {
        try
        {
            var json = GoObject.Parse(Encoding.UTF8.GetBytes(text), "v1.Platform");
            return (json.String("os"), json.String("architecture"), json.String("variant"))
                is ({ Length: > 0 } os, { Length: > 0 } cpu, var variant)
                ? new(os, cpu, variant.Length > 0 ? variant : null)
                : throw new ApiException(400, "both OS and Architecture must be provided");
        }
        catch (GoJsonException error)
        {
            throw new ApiException(400, $"failed to parse platform: {error.Message}");
        }
    }
}
