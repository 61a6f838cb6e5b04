using System.Security.Cryptography;
using System.Text;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Grammar;
using SwarmNet.Portable;

namespace SwarmNet.Cli.Client;

/// <summary>Contexts in the layout of Docker's CLI: <c>meta/DIGEST/meta.json</c> and <c>tls/DIGEST/ENDPOINT/FILE</c>.</summary>
/// <param name="configFolder">Such as <c>/root/.docker</c>.</param>
internal sealed class ContextStore(string configFolder)
{
    private readonly string _metaRoot = Path.Combine(configFolder, "contexts", "meta");
    private readonly string _tlsRoot = Path.Combine(configFolder, "contexts", "tls");

    public static void CheckName(string name)
    {
        if (name == EngineChoice.DefaultContext)
        {
            throw new CliException("\"default\" is a reserved context name");
        }

        if (name.Length < 2 || !char.IsAsciiLetterOrDigit(name[0])
            || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '.' or '+' or '-'))
        {
            throw new CliException(
                $"context name {GoText.Quote(name)} is invalid, names are validated against regexp \"^[a-zA-Z0-9][a-zA-Z0-9_.+-]+$\"");
        }
    }

    public string MetaFolder(string name) => Path.Combine(_metaRoot, Digest(name));

    public string TlsFolder(string name) => Path.Combine(_tlsRoot, Digest(name));

    public bool Contains(string name) => File.Exists(MetaFile(name));

    public string NotFound(string name) => $"context \"{name}\": context not found: open {MetaFile(name)}: no such file or directory";

    public IEnumerable<string> Names() => !Directory.Exists(_metaRoot) ? [] : Directory.GetDirectories(_metaRoot)
        .Select(folder => Path.Combine(folder, StoredContext.MetaName)).Where(File.Exists)
        .Select(file => DockerConfig.Read(file).Text("Name"));

    /// <summary>The engine of a context.</summary>
    public EngineHost HostOf(string name)
    {
        if (!Contains(name))
        {
            throw EngineChoice.Unresolved(NotFound(name));
        }

        var endpoint = DockerConfig.Read(MetaFile(name)).At("Endpoints", "docker");
        var skipVerify = endpoint.IsTrue("SkipTLSVerify");
        var certificates = Path.Combine(TlsFolder(name), "docker");
        var tls = Directory.Exists(certificates) || skipVerify ? EngineTls.InFolder(certificates, !skipVerify) : null;
        return EngineHost.TryParse(endpoint.Text("Host"), tls, out var host, out var error)
            ? host
            : throw EngineChoice.Unresolved($"context \"{name}\": {error}");
    }

    public StoredContext Read(string name)
    {
        var meta = Contains(name) ? DockerConfig.Read(MetaFile(name)) : throw new CliException(NotFound(name));
        return new(StoredContext.MetaOf(meta, MetaFile(name)), TlsFiles(name).ToDictionary(
            file => LocalPath.Relative(TlsFolder(name), file), file => BoundedInput.Bytes(file)));
    }

    /// <summary>The metadata comes last, so a new context never exists without its certificates.</summary>
    public void Write(string name, StoredContext context)
    {
        PrivateFiles.CreateFolder(configFolder);
        var folder = TlsFolder(name);
        foreach (var (file, content) in context.Tls)
        {
            var path = Path.Combine(folder, file);
            PrivateFiles.CreateFolder(folder);
            PrivateFiles.CreateFolder(LocalPath.Parent(path)!);
            PrivateFiles.Replace(path, output => output.Write(content));
        }

        foreach (var stale in TlsFiles(name).Where(file => !context.Tls.ContainsKey(LocalPath.Relative(folder, file))))
        {
            File.Delete(stale);

            // Even an empty folder would turn TLS on.
            if (LocalPath.Parent(stale) is { } endpoint && Directory.GetFileSystemEntries(endpoint).Length == 0)
            {
                Directory.Delete(endpoint);
            }
        }

        Directory.CreateDirectory(MetaFolder(name));
        context.Meta["Name"] = name;
        PrivateFiles.Replace(
            MetaFile(name), output => output.Write(Encoding.UTF8.GetBytes(context.Meta.ToJsonString())),
            PrivateFiles.Mode | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
    }

    public void Remove(string name)
    {
        foreach (var folder in new[] { MetaFolder(name), TlsFolder(name) }.Where(Directory.Exists))
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static string Digest(string name) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)));

    private string MetaFile(string name) => Path.Combine(MetaFolder(name), StoredContext.MetaName);

    private string[] TlsFiles(string name) =>
        Directory.Exists(TlsFolder(name)) ? [.. Directory.GetDirectories(TlsFolder(name)).SelectMany(Directory.GetFiles)] : [];
}
