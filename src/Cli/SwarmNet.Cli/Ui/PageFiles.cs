using Microsoft.AspNetCore.Http;

namespace SwarmNet.Cli.Ui;

/// <summary>The folder <c>Page</c>, which is embedded in the program, and what browsers may do with it.</summary>
internal static class PageFiles
{
    // With Trusted Types and no policy, the browser itself refuses innerHTML and its like.
    private const string Policy = "default-src 'none'; script-src 'self'; connect-src 'self'; img-src 'self'; base-uri 'none'; form-action 'none'; "
        + "require-trusted-types-for 'script'; trusted-types 'none'; ";

    /// <summary>The headers of every answer.</summary>
    public static void Protect(HttpResponse response)
    {
        response.Headers.ContentSecurityPolicy = response.HttpContext.Request.Path.Value == "/terminal.html"
            ? Policy + "style-src 'self' 'unsafe-inline'; frame-ancestors 'self'"
            : Policy + "style-src 'self'; frame-src 'self'; frame-ancestors 'none'";
        response.Headers.XContentTypeOptions = "nosniff";
        response.Headers.CacheControl = "no-store";
        response.Headers["Referrer-Policy"] = "same-origin";
        response.Headers["Cross-Origin-Opener-Policy"] = "same-origin";
        response.Headers["Cross-Origin-Resource-Policy"] = "same-origin";
    }

    public static async Task ServeAsync(HttpContext http)
    {
        var path = http.Request.Path.Value == "/" ? "/index.html" : http.Request.Path.Value;
        await using var file = (http.Request.Method == "GET" ? typeof(PageFiles).Assembly.GetManifestResourceStream("page" + path) : null)
            ?? throw PageHttp.Refusal(404, "page not found");
        http.Response.ContentLength = file.Length;
        http.Response.ContentType = Path.GetExtension(path) switch
        {
            ".html" => "text/html",
            ".css" => "text/css",
            ".js" or ".mjs" => "text/javascript",
            ".svg" => "image/svg+xml",
            _ => "text/plain",
        };
        await file.CopyToAsync(http.Response.Body, http.RequestAborted);
    }
}
