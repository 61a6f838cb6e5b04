using SwarmNet.Engine.Tests;
using SwarmNet.Engine.Tests.Registry;

namespace SwarmNet.Cluster.Tests;

/// <summary>The files of a registry with TLS, for whoever runs <c>docker-registry serve FOLDER/serve.yml</c>; clients trust <c>FOLDER/ca.pem</c>.</summary>
internal static class TlsRegistry
{
    /// <param name="folder">Where.</param>
    /// <param name="name">Host name, for its certificate.</param>
    /// <param name="port">Port on all addresses.</param>
    /// <param name="image">What it has, by the next two.</param>
    /// <param name="repository">For example <c>library/nginx</c>.</param>
    /// <param name="tag">For example <c>latest</c>.</param>
    /// <param name="auth">The section <c>auth</c>, as JSON.</param>
    public static async Task WriteAsync(TemporaryFolder folder, string name, int port, TestImage image, string repository, string tag, string auth = "null")
    {
        using (var open = new TestRegistry(folder))
        {
            await image.PushAsync(open, repository, tag);
        }

        using var authority = new TestAuthority();
        using var certificate = authority.Issue(name);
        authority.Save(folder.Path, certificate);
        await File.WriteAllTextAsync(folder["serve.yml"], $$$"""
            {"version": "0.1", "log": {"level": "error"}, "storage": {"filesystem": {"rootdirectory": "{{{folder["registry"]}}}"}}, "auth": {{{auth}}},
             "http": {"addr": ":{{{port}}}", "tls": {"certificate": "{{{folder["cert.pem"]}}}", "key": "{{{folder["key.pem"]}}}"}} }
            """);
    }
}
