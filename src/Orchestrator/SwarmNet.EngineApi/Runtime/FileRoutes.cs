using System.Text.Json;
using Microsoft.AspNetCore.Http.Features;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Events;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>The files of containers: copied in and out, compared with their image, made into images.</summary>
internal sealed class FileRoutes(IContainerEngine? engine, LocalEvents events)
{
    private const int BufferBytes = 1 << 17;

    private static readonly TimeSpan s_drainTime = TimeSpan.FromSeconds(5);

    public IEnumerable<ApiRoute> All =>
    [
        new("HEAD", "/containers/{id}/archive", StatAsync),
        new("GET", "/containers/{id}/archive", ReadAsync),
        new("PUT", "/containers/{id}/archive", WriteAsync),
        new("GET", "/containers/{id}/changes", ChangesAsync),
        new("GET", "/containers/{id}/export", ExportAsync),
        new("POST", "/commit", CommitAsync),
    ];

    private async Task StatAsync(ApiRequest request)
    {
        await CopyAsync(request, FileAccess.Read, files => WriteStatusAsync(request, files));
        await request.WriteEmptyAsync(200);
    }

    private Task ReadAsync(ApiRequest request) => CopyAsync(request, FileAccess.Read, async files =>
    {
        await WriteStatusAsync(request, files);
        await StreamAsync(request, "application/x-tar", body => files.Read(PathOf(request), body, request.Aborted));
    });

    private async Task WriteAsync(ApiRequest request)
    {
        var (path, keepsKinds, isForUser) = (PathOf(request), request.QueryFlag("noOverwriteDirNonDir"), request.QueryFlag("copyUIDGID"));
        await CopyAsync(request, FileAccess.ReadWrite, files =>
        {
            var archive = request.UnlimitedBody();
            return OnThread(request, () => files.Write(path, archive, keepsKinds, isForUser, request.Aborted));
        });
        await request.WriteEmptyAsync(200);
    }

    private async Task ChangesAsync(ApiRequest request)
    {
        var changes = await engine!.ListChangesAsync(ContainerRoutes.Find(engine, request).Id, request.Aborted);
        await request.WriteListAsync(changes, (json, change) =>
        {
            json.WriteStartObject();
            json.WriteString("Path", change.Path);
            json.WriteNumber("Kind", (int)change.Kind);
            json.WriteEndObject();
        });
    }

    private async Task ExportAsync(ApiRequest request)
    {
        using var files = await engine!.OpenFilesAsync(ContainerRoutes.Find(engine, request).Id, FileAccess.Read, request.Aborted);
        await StreamAsync(request, "application/octet-stream", body => files.Export(body, request.Aborted));
    }

    private async Task CommitAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync();
        request.Http.Request.Body = new MemoryStream(body.ToArray());
        var config = body.Span.Trim(" \t\r\n"u8).IsEmpty ? null : ImageJson.ReadConfig(await request.ReadObjectAsync("Config"));
        var container = ContainerRoutes.Find(engine, request.Query("container"));
        var image = await engine!.CommitAsync(
            container.Id,
            new CommitRequest
            {
                Repository = request.Query("repo"),
                Tag = request.Query("tag"),
                Author = request.Query("author"),
                Comment = request.Query("comment"),
                Config = config,
                Changes = [.. request.Http.Request.Query["changes"].OfType<string>()],
                IsPausing = request.Query("pause").Length == 0 || request.QueryFlag("pause"),
            },
            request.Aborted);
        await request.WriteJsonAsync(201, json =>
        {
            json.WriteStartObject();
            json.WriteString("Id", image.Id);
            json.WriteEndObject();
        });
    }

    /// <summary>As in Docker, each request of a copy reports that it mounts and unmounts the container's volumes.</summary>
    private async Task CopyAsync(ApiRequest request, FileAccess access, Func<ContainerFiles, Task> copy)
    {
        var container = ContainerRoutes.Find(engine, request);
        using var files = await engine!.OpenFilesAsync(container.Id, access, request.Aborted);
        events.Volumes(isMount: true, container);
        try
        {
            await copy(files);
        }
        finally
        {
            events.Volumes(isMount: false, container);
        }
    }

    private static string PathOf(ApiRequest request) => request.Query("path") switch
    {
        "" => throw new ApiException(400, "bad parameter: path cannot be empty"),
        var path when path.Contains('\0', StringComparison.Ordinal) => throw new ApiException(400, "bad parameter: path contains NUL"),
        var path => path,
    };

    private static async Task WriteStatusAsync(ApiRequest request, ContainerFiles files)
    {
        var path = PathOf(request);
        var status = await Task.Run(() => files.Stat(path), request.Aborted);
        using var text = new MemoryStream();
        using (var json = new Utf8JsonWriter(text, GoJsonWriter.Options))
        {
            json.WriteStartObject();
            json.WriteString("name", status.Name);
            json.WriteNumber("size", status.Bytes);
            json.WriteNumber("mode", GoFileMode.Of(status.Mode));
            json.WriteString("mtime", GoTime.Format(status.Modified));
            json.WriteString("linkTarget", status.LinkTarget);
            json.WriteEndObject();
        }

        request.Http.Response.Headers["X-Docker-Container-Path-Stat"] = Convert.ToBase64String(text.ToArray());
    }

    private static async Task StreamAsync(ApiRequest request, string contentType, Action<Stream> write)
    {
        await using var body = new BufferedStream(await request.StartStreamAsync(contentType), BufferBytes);
        try
        {
            await OnThread(request, () =>
            {
                write(body);
                body.Flush();
            });
        }
        catch (ContainerException error) when (error.Error == ContainerError.Conflict)
        {
            // The cut that follows discards what is still on its way. A client that reads the archive's report hangs up by itself.
            await body.FlushAsync(request.Aborted);
            await Task.Delay(s_drainTime, request.Aborted);
            throw;
        }
    }

    /// <summary>Copying is system calls all the way: it gets a thread of its own, which waits for the client too.</summary>
    private static Task OnThread(ApiRequest request, Action work)
    {
        request.Http.Features.GetRequiredFeature<IHttpBodyControlFeature>().AllowSynchronousIO = true;
        request.Aborted.ThrowIfCancellationRequested();
        return OwnThread.RunAsync(work);
    }
}
