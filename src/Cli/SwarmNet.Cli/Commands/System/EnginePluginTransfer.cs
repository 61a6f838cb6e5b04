using System.IO.Compression;
using System.Text;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Grammar;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Commands;

/// <summary>The <c>plugin</c> commands that move a plugin between a folder, a registry and the engine.</summary>
internal static class EnginePluginTransfer
{
    public static int Create(Invocation invocation)
    {
        var (name, folder) = (invocation.Args[0], invocation.Args[1]);
        if (!File.Exists($"{folder}/config.json") || !Directory.Exists($"{folder}/rootfs"))
        {
            throw new CliException($"{folder} must contain the file config.json and the directory rootfs");
        }

        using var content = new ArchiveContent(stream =>
        {
            using var gzip = invocation.Flags.IsSet("compress") ? new GZipStream(stream, CompressionLevel.Fastest, leaveOpen: true) : null;
            var writer = new ArchiveWriter(gzip ?? stream);
            using var config = File.OpenRead($"{folder}/config.json");
            writer.Add(new(ArchiveEntryType.File, "config.json") { Size = config.Length }, config);
            FileArchive.Add(writer, $"{folder}/rootfs/.", "rootfs");
            writer.Finish();
        });
        content.Headers.ContentType = new("application/x-tar");
        using var response = invocation.Context.Client.Send(HttpMethod.Post, $"/plugins/create?{new Query { ["name"] = name }}", content);
        invocation.Out.WriteLine(name);
        return 0;
    }

    public static int Install(Invocation invocation)
    {
        var (client, remote) = (invocation.Context.Client, invocation.Args[0]);
        var name = Pull(invocation, "/plugins/pull", remote, new Query { ["name"] = invocation.Flags.Text("alias") });
        try
        {
            if (invocation.Args.Count > 1)
            {
                EnginePluginCommands.Set(client, name, invocation.Args.Skip(1));
            }

            if (!invocation.Flags.IsSet("disable"))
            {
                client.Post($"{EnginePluginCommands.PathOf(name)}/enable?timeout=0");
            }
        }
        catch (EngineException)
        {
            client.Delete(EnginePluginCommands.PathOf(name));
            throw;
        }

        invocation.Out.WriteLine($"Installed plugin {remote}");
        return 0;
    }

    public static int Upgrade(Invocation invocation)
    {
        var plugin = invocation.Context.Client.Get<EnginePlugin>($"{EnginePluginCommands.PathOf(invocation.Args[0])}/json");
        if (plugin.Enabled)
        {
            throw new CliException("the plugin must be disabled before upgrading");
        }

        var (name, old) = (plugin.Name, Familiar(plugin.PluginReference));
        var remote = invocation.Args.Count > 1 ? Familiar(invocation.Args[1]) : old;
        invocation.Out.WriteLine($"Upgrading plugin {name} from {old} to {remote}");
        if (remote != old && !invocation.Flags.IsSet("skip-remote-check")
            && !Confirm(invocation, "Plugin images do not match, are you sure?"))
        {
            throw new CliException("plugin upgrade has been cancelled");
        }

        Pull(invocation, $"{EnginePluginCommands.PathOf(name)}/upgrade", remote, new Query());
        invocation.Out.WriteLine($"Upgraded plugin {name} to {remote}");
        return 0;
    }

    public static int Push(Invocation invocation)
    {
        var (context, name) = (invocation.Context, invocation.Args[0]);
        using var response = context.Client.Send(
            HttpMethod.Post, $"{EnginePluginCommands.PathOf(name)}/push", headers: RegistryAuth.Headers(context.EngineChoice.Config, name));
        JsonMessages.Print(response.Content.ReadAsStream(), invocation.Out, quiet: false);
        return 0;
    }

    /// <summary>Asks the user for the plugin's privileges, has the engine pull it, and returns its name there.</summary>
    private static string Pull(Invocation invocation, string path, string remote, Query query)
    {
        var (client, headers) = (invocation.Context.Client, RegistryAuth.Headers(invocation.Context.EngineChoice.Config, remote));
        var privileges = client.Get($"/plugins/privileges?{new Query { ["remote"] = remote }}", headers);
        if (privileges.Items().Count > 0 && !invocation.Flags.IsSet("grant-all-permissions"))
        {
            invocation.Out.WriteLine($"Plugin {GoText.Quote(remote)} is requesting the following privileges:");
            foreach (var privilege in privileges.ReadAll<PluginPrivilege>())
            {
                var values = string.Join(' ', privilege.Value ?? []);
                invocation.Out.WriteLine(Protocol.Printable.Of($" - {privilege.Name}: [{values}]"));
            }

            if (!Confirm(invocation, "Do you grant the above permissions?"))
            {
                throw new CliException($"permission denied while installing plugin {remote}");
            }
        }

        query["remote"] = remote;
        using var granted = new ByteArrayContent(Encoding.UTF8.GetBytes(privileges.Exists ? privileges.Raw() : "[]"));
        granted.Headers.ContentType = new("application/json");
        using var response = client.Send(HttpMethod.Post, $"{path}?{query}", granted, headers);
        JsonMessages.Print(response.Content.ReadAsStream(), invocation.Out, quiet: false);
        return response.Headers.TryGetValues("Docker-Plugin-Name", out var names) ? names.First() : remote;
    }

    private static bool Confirm(Invocation invocation, string question)
    {
        invocation.Out.Write($"{question} [y/N] ");
        invocation.Out.Flush();
        return BoundedInput.Line(invocation.Context).Equals("y", StringComparison.OrdinalIgnoreCase);
    }

    private static string Familiar(string reference) => ImageParts.TryParse(reference, out var parts, out var error)
        ? new ImageParts(parts.FamiliarName, parts.Tag ?? (parts.Digest is null ? "latest" : null), parts.Digest).ToString()
        : throw new CliException(error);
}
