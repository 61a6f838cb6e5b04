using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Ui;

/// <summary>JSON from and to the browser.</summary>
internal static class PageHttp
{
    public static BadHttpRequestException Refusal(int status, string sentence) => new(sentence, status);

    public static async Task<Json> ReadAsync(this HttpContext http, int maxBytes)
    {
        http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = maxBytes;
        using var document = await JsonDocument.ParseAsync(http.Request.Body, cancellationToken: http.RequestAborted);
        var body = new Json(document.RootElement.Clone());
        try
        {
            // The parser lets half a surrogate pair pass, and throws when it is read.
            body.Properties().ForEach(member => member.Value.Text());
            return body;
        }
        catch (InvalidOperationException)
        {
            throw Refusal(400, "expected text in Unicode");
        }
    }

    public static Task AnswerAsync(this HttpContext http, JsonObject answer)
    {
        http.Response.ContentType = "application/json";
        return http.Response.WriteAsync(answer.ToJsonString());
    }
}
