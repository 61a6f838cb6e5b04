using System.Buffers;
using System.Text.Json;
using SwarmNet.EngineApi.Json;

namespace SwarmNet.EngineApi.Http;

/// <summary>Makes routes of declared calls. A handler gets the target and the body, and returns the answer.</summary>
internal static class CallRoutes
{
    extension<TTarget, TBody, TAnswer>(Call<TTarget, TBody, TAnswer> call)
        where TTarget : class
        where TBody : class
        where TAnswer : class
    {
        public ApiRoute Map(Func<ApiRequest, TTarget, TBody, Task<TAnswer>> handler) => call.MapRaw(async (request, target) =>
            await AnswerAsync(call, request, await handler(request, target, await ReadBodyAsync<TBody>(call, request))));

        public ApiRoute Map(Func<ApiRequest, TTarget, TBody, TAnswer> handler) =>
            call.Map((request, target, body) => Task.FromResult(handler(request, target, body)));

        /// <summary>For a handler that writes its own answer: raw bytes, or one of several statuses.</summary>
        public ApiRoute MapRaw(Func<ApiRequest, TTarget, Task> handler) =>
            new(call, request => handler(request, ReadTarget<TTarget>(call, request)));
    }

    extension<TTarget, TAnswer>(Call<TTarget, None, TAnswer> call)
        where TTarget : class
        where TAnswer : class
    {
        public ApiRoute Map(Func<ApiRequest, TTarget, Task<TAnswer>> handler) => call.Map((request, target, _) => handler(request, target));

        public ApiRoute Map(Func<ApiRequest, TTarget, TAnswer> handler) => call.Map((request, target, _) => handler(request, target));
    }

    extension<TTarget, TBody>(Call<TTarget, TBody, None> call)
        where TTarget : class
        where TBody : class
    {
        public ApiRoute Map(Func<ApiRequest, TTarget, TBody, Task> handler) => call.Map(async (request, target, body) =>
        {
            await handler(request, target, body);
            return None.Value;
        });
    }

    extension<TTarget>(Call<TTarget, None, None> call)
        where TTarget : class
    {
        public ApiRoute Map(Func<ApiRequest, TTarget, Task> handler) => call.Map((request, target, _) => handler(request, target));

        public ApiRoute Map(Action<ApiRequest, TTarget> handler) => call.Map((request, target, _) =>
        {
            handler(request, target);
            return None.Value;
        });
    }

    extension<TTarget, TBody, TEvent>(Call<TTarget, TBody, Events<TEvent>> call)
        where TTarget : class
        where TBody : class
        where TEvent : class, IStreamEvent
    {
        public ApiRoute MapEvents(Func<ApiRequest, TTarget, TBody, EventWriter<TEvent>, Task> handler) => call.MapRaw(
            async (request, target) => await handler(request, target, await ReadBodyAsync<TBody>(call, request), new(call, request)));
    }

    private static T ReadTarget<T>(Call call, ApiRequest request)
        where T : class
    {
        if (typeof(T) == typeof(None) || typeof(T) == typeof(string))
        {
            return None.Value as T ?? (T)(object)request.Values.Values.Single();
        }

        return CallTarget.Read<T>(
            call, name => request.Values.TryGetValue(name, out var value) ? [value] : request.Http.Request.Query[name]);
    }

    private static async Task<T> ReadBodyAsync<T>(Call call, ApiRequest request)
        where T : class
    {
        if (typeof(T) == typeof(None) || typeof(T) == typeof(Stream))
        {
            return None.Value as T ?? (T)(object)request.UnlimitedBody();
        }

        try
        {
            return call.Json.Read<T>((await request.ReadJsonAsync()).Span);
        }
        catch (JsonException error)
        {
            var cause = error switch
            {
                { Path: "$" } => "it is of the wrong type, or lacks a required member",
                { Path: { } path } => $"{path.TrimStart('$', '.')} has a value of the wrong type, or lacks a required member",
                { LineNumber: { } line } => $"it is not JSON from line {line + 1}, byte {error.BytePositionInLine + 1}",
                _ => error.Message,
            };
            throw new ApiException(400, $"the body is no valid {typeof(T).Name}: {cause}; compare it with the API's openapi.json");
        }
    }

    private static Task AnswerAsync<T>(Call call, ApiRequest request, T answer) => answer is None
        ? request.WriteEmptyAsync(204)
        : request.WriteJsonAsync(call.Status, json => JsonSerializer.Serialize(json, answer, call.Json.TypeOf<T>()));
}

/// <summary>Writes an answer that is a stream of events. Until the stream has started, an exception still becomes a status.</summary>
internal sealed class EventWriter<T>(Call call, ApiRequest request)
{
    public bool HasStarted => request.Http.Response.HasStarted;

    public Task StartAsync() => HasStarted ? Task.CompletedTask : request.StartStreamAsync(call.MediaType);

    public async Task SendAsync(T next)
    {
        await StartAsync();
        var body = request.Http.Response.BodyWriter;
        var isServerSent = call.MediaType == "text/event-stream";
        body.Write(isServerSent ? "data: "u8 : []);
        using (var json = new Utf8JsonWriter(body, GoJsonWriter.Options))
        {
            JsonSerializer.Serialize(json, next, call.Json.TypeOf<T>());
        }

        body.Write(isServerSent ? "\n\n"u8 : call.MediaType == "application/json" ? "\r\n"u8 : "\n"u8);
        await body.FlushAsync(request.Aborted);
    }
}
