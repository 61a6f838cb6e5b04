using System.Diagnostics;
using System.Formats.Tar;
using System.Text;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.Engine.Tests;
using SwarmNet.EngineApi;
using SwarmNet.Features.Builds;

namespace SwarmNet.Features.Tests.Builds;

/// <summary>A node's builder with the machine's buildah and the image <c>box</c>. No step opens a connection.</summary>
internal sealed class BuildHost : IContainerNetworks, IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();

    private BuildHost()
    {
        Store = new ImageStore(_folder.Path);
        Builder = NewBuilder();
    }

    public static string Repository => Path.GetFullPath("../../../../..", AppContext.BaseDirectory);

    public ImageStore Store { get; }

    public ImageBuilder Builder { get; set; }

    /// <summary>The progress of the last build.</summary>
    public StringBuilder Output { get; } = new();

    public static async Task<BuildHost> StartAsync()
    {
        var host = new BuildHost();
        await RunAsync($"{Repository}/scripts/install-packages.sh", "buildah");
        await RunAsync($"{Repository}/scripts/busybox-rootfs.sh", host._folder["box.tar"]);
        await using var archive = File.OpenRead(host._folder["box.tar"]);
        await host.Store.ImportAsync(archive, "plain", null, [], null, default);
        await host.BuildAsync(
            "FROM plain\nRUN echo app:x:1000:2000::/home/app:/bin/sh >>/etc/passwd\nVOLUME /data", new() { Tags = ["box"] });
        return host;
    }

    /// <summary>As after a restart of the daemon.</summary>
    public ImageBuilder NewBuilder() => new(new ImagePuller(Store, () => new()), this, null, _folder.Path, "", TimeProvider.System);

    public async Task<ImageRecord> BuildAsync(string dockerfile, NodeBuildRequest? request = null,
        params (string Name, string Text)[] files)
    {
        using var archive = new MemoryStream();
        await using (var writer = new TarWriter(archive, leaveOpen: true))
        {
            foreach (var (name, text) in files.Append(("Dockerfile", dockerfile)))
            {
                await writer.WriteEntryAsync(
                    new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(Encoding.UTF8.GetBytes(text)) });
            }
        }

        archive.Position = 0;
        Output.Clear();
        try
        {
            return Store.Inspect(
                await Builder.BuildAsync(request ?? new(), archive, text => Task.FromResult(Output.Append(text)), default));
        }
        catch (ApiException)
        {
            await TestContext.Out.WriteAsync(Output.ToString());
            throw;
        }
    }

    public string? Read(ImageRecord image, string path) =>
        new LayerView([.. image.MountedLayers.Select(Store.Layers.PathOf)]).ReadText(path);

    public Task<Sandbox> JoinAsync(ContainerRecord container, CancellationToken cancellationToken) =>
        Task.FromResult(new Sandbox("", [], ""));

    public Task<Sandbox> ChangeAsync(ContainerRecord container, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task LeaveAsync(string containerId, CancellationToken cancellationToken) => Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Builder.PruneAsync();
        Store.Dispose();
        _folder.Dispose();
    }

    public static async Task RunAsync(string program, params string[] arguments)
    {
        var (code, errors) = await ChildProgram.RunAsync(new ProcessStartInfo(program, arguments), why => new IOException(why), default);
        Assert.That(code, Is.Zero, errors.Text);
    }
}
