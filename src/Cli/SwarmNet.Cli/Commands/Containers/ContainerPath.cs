using System.Text;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.Specs;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Commands;

/// <summary>What is at a path in a container.</summary>
/// <param name="IsFolder">Whether it is a folder.</param>
/// <param name="LinkTarget">Where a symbolic link leads, from the root; null for anything else.</param>
internal sealed record ContainerPath(bool IsFolder, string? LinkTarget)
{
    // Go's io/fs.FileMode.
    private const long Folder = 1L << 31;
    private const long SymbolicLink = 1L << 27;

    /// <summary>Of the archive of a path, to be got or put.</summary>
    public static string Request(string container, string path) => $"/containers/{Query.Name(container)}/archive?path={Query.Escape(path)}";

    /// <summary>Null when nothing is there.</summary>
    public static ContainerPath? Find(EngineClient client, string container, string path)
    {
        try
        {
            using var response = AskStatus(client, Request(container, path));
            return Of(response, path);
        }
        catch (EngineException error) when (error.Status == 404)
        {
            return null;
        }
    }

    /// <summary>As an answer describes it.</summary>
    public static ContainerPath Of(HttpResponseMessage response, string path)
    {
        var header = response.Headers.GetValues("X-Docker-Container-Path-Stat").First();
        var found = Json.Parse(Convert.FromBase64String(header)).Read<ContainerPathStatResponse>();
        var mode = found.Mode;
        return new ContainerPath((mode & Folder) != 0, (mode & SymbolicLink) == 0 ? null
            : UnixPath.Full(found.LinkTarget, UnixPath.Full(CopyPath.FolderOf(path), "/")));
    }

    /// <summary>An answer to HEAD has no body, so a refused request is repeated as GET, whose answer gives the reason.</summary>
    private static HttpResponseMessage AskStatus(EngineClient client, string request)
    {
        try
        {
            return client.Send(HttpMethod.Head, request);
        }
        catch (EngineException error) when (error.Status != 404)
        {
            return client.Send(HttpMethod.Get, request);
        }
    }
}
