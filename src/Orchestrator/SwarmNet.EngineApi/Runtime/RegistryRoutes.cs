using System.Globalization;
using System.Text.Json;
using System.Threading.Channels;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.Grammar;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>The routes that ask registries: pulling, pushing, searching, what a name stands for, and logging in.</summary>
internal sealed class RegistryRoutes(ImagePuller? puller, ImageRoutes images)
{
    public IEnumerable<ApiRoute> All =>
    [
        new("POST", "/images/create",
            RegistryUserAgent.PassOn(request => request.Query("fromImage").Length > 0 ? PullAsync(request) : ImportAsync(request))),
        new("POST", "/images/{name*}/push", RegistryUserAgent.PassOn(PushAsync)),
        new("GET", "/images/search", RegistryUserAgent.PassOn(SearchAsync)),
        new("GET", "/distribution/{name*}/json", RegistryUserAgent.PassOn(InspectAsync)),
        new("POST", "/auth", RegistryUserAgent.PassOn(LogInAsync)),
    ];

    private ImagePuller Puller => puller ?? throw new ApiException(501, "this engine does not talk to registries: load or import images");

    /// <summary>As in Docker, a header that cannot be read is no login. Some clients send <c>{}</c> without encoding it.</summary>
    internal static RegistryCredentials? Credentials(ApiRequest request)
    {
        try
        {
            return RegistryCredentials.Parse(request.Http.Request.Headers["X-Registry-Auth"].ToString());
        }
        catch (ImageException)
        {
            return null;
        }
    }

    internal static ImageReference Name(string text) =>
        ImageReference.TryParse(text, out var name, out var error) ? name : throw new ApiException(400, error);

    /// <summary>The name in a request, and whether it has neither tag nor digest: then all tags are meant here, unlike in Docker's commands.</summary>
    private static (ImageReference Name, bool IsWhole) Name(string image, string tag) => (
        Name(tag.Length == 0 ? image : image + (tag.StartsWith("sha256:", StringComparison.Ordinal) ? '@' : ':') + tag),
        tag.Length == 0 && ImageParts.Split(image) is { Tag: null, Digest: null });

    private async Task ImportAsync(ApiRequest request)
    {
        var source = request.Query("fromSrc");
        await (source == "-" ? images.ImportAsync(request, request.UnlimitedBody())
            : Puller.DownloadAsync(source, archive => images.ImportAsync(request, archive), request.Aborted));
    }

    private async Task PullAsync(ApiRequest request)
    {
        var (name, isWhole) = Name(request.Query("fromImage"), request.Query("tag"));
        var credentials = Credentials(request);
        var names = isWhole ? [.. (await Puller.ListTagsAsync(name, credentials, request.Aborted)).Select(t => name with { Tag = t })] : new[] { name };
        await TellAsync(request, async (progress, cancellationToken) =>
        {
            foreach (var one in names)
            {
                await Puller.PullAsync(one, credentials, request.Query("platform"), progress, cancellationToken);
            }
        });
    }

    private async Task PushAsync(ApiRequest request)
    {
        var (name, isWhole) = Name(request["name"], request.Query("tag"));
        var credentials = Credentials(request);
        var pusher = new ImagePusher(Puller.Store, () => Puller.Options);
        await TellAsync(request, (progress, cancellationToken) => pusher.PushAsync(isWhole ? name with { Tag = null } : name, credentials, progress, cancellationToken));
    }

    private async Task SearchAsync(ApiRequest request)
    {
        var filters = request.Filters().Allow("is-automated", "is-official", "stars");
        var limit = request.Query("limit") switch
        {
            "" or "0" => 25,
            var text when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= 100 => number,
            var text => throw new ApiException(400, $"limit {text} is outside the range of [1, 100]"),
        };
        var (automated, official) = (filters.Flag("is-automated"), filters.Flag("is-official"));
        var stars = filters.Values("stars").Select(text => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
            : throw new ApiException(400, $"invalid filter 'stars=[{text}]'")).DefaultIfEmpty(0).Max();
        var term = request.Query("term") is { Length: > 0 } given ? given : throw new ApiException(400, "nothing is given to search for: term=NAME");
        var found = await new RegistrySearch(() => Puller.Options).FindAsync(term, limit, Credentials(request), request.Aborted);
        await request.WriteListAsync(
            found.Where(one => one.Stars >= stars && (official is null || one.IsOfficial == official) && (automated is null || one.IsAutomated == automated)),
            static (json, one) =>
            {
                json.WriteStartObject();
                json.WriteNumber("star_count", one.Stars);
                json.WriteBoolean("is_official", one.IsOfficial);
                json.WriteString("name", one.Name);
                json.WriteBoolean("is_automated", one.IsAutomated);
                json.WriteString("description", one.Description ?? "");
                json.WriteEndObject();
            });
    }

    /// <summary>Answers with what the work says while it goes on. A failure before its first word is the answer's status.</summary>
    internal static async Task TellAsync(ApiRequest request, Func<Action<TransferProgress>, CancellationToken, Task> work)
    {
        var messages = Channel.CreateUnbounded<TransferProgress>(new UnboundedChannelOptions { SingleReader = true });
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(request.Aborted);
        var working = RunAsync();
        try
        {
            if (!await messages.Reader.WaitToReadAsync(request.Aborted))
            {
                await working;
            }

            var body = await request.StartStreamAsync("application/json");
            await foreach (var message in messages.Reader.ReadAllAsync(request.Aborted))
            {
                await request.WriteMessageAsync(body, json => Write(json, message));
            }

            try
            {
                await working;
            }
            catch (Exception e) when (e is ImageException or IOException or SwarmNet.Engine.ContainerException)
            {
                await request.WriteMessageAsync(body, json => ImageJson.WriteError(json, e.Message));
            }
        }
        finally
        {
            await stop.CancelAsync();
            await working.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task RunAsync()
        {
            try
            {
                await work(message => messages.Writer.TryWrite(message), stop.Token);
            }
            finally
            {
                messages.Writer.Complete();
            }
        }
    }

    private async Task InspectAsync(ApiRequest request)
    {
        var image = await Puller.InspectAsync(Name(request["name"]), Credentials(request), request.Aborted);
        await request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            json.WriteStartObject("Descriptor");
            json.WriteString("mediaType", image.MediaType);
            json.WriteString("digest", image.Digest);
            json.WriteNumber("size", image.Size);
            json.WriteEndObject();
            json.WriteStartArray("Platforms");
            foreach (var platform in image.Platforms)
            {
                json.WriteStartObject();
                json.WriteString("architecture", platform.Architecture);
                json.WriteString("os", platform.Os);
                json.StringIfAny("variant", platform.Variant);
                json.WriteEndObject();
            }

            json.WriteEndArray();
            json.WriteEndObject();
        });
    }

    private async Task LogInAsync(ApiRequest request)
    {
        var (domain, credentials) = RegistryCredentials.ParseLogin((await request.ReadJsonAsync()).Span);
        try
        {
            await Puller.LogInAsync(domain, credentials ?? throw new ApiException(400, "no user name and password were given"), request.Aborted);
        }
        catch (ImageException e) when (e.Error == ImageError.Unauthorized)
        {
            throw new ApiException(401, $"login attempt to {domain} failed with status: 401 Unauthorized: incorrect username or password");
        }

        await request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            json.WriteString("Status", "Login Succeeded");
            json.WriteString("IdentityToken", "");
            json.WriteEndObject();
        });
    }

    private static void Write(Utf8JsonWriter json, TransferProgress message)
    {
        json.StringIfAny("status", message.Status);
        if (message.Id is not null || message.Pushed is not null)
        {
            // Clients keep one line for each layer of which they get this, also when it says nothing.
            json.WriteStartObject("progressDetail");
            if (message.Total > 0)
            {
                json.WriteNumber("current", message.Current);
                json.WriteNumber("total", message.Total);
            }

            json.WriteEndObject();
        }

        json.StringIfAny("id", message.Id ?? message.Tag);
        if (message.Pushed is { } pushed)
        {
            json.WriteStartObject("aux");
            json.WriteString("Tag", pushed.Tag);
            json.WriteString("Digest", pushed.Digest);
            json.WriteNumber("Size", pushed.Size);
            json.WriteEndObject();
        }
    }
}
