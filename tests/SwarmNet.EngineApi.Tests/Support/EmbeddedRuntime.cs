using System.Formats.Tar;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Tests;

namespace SwarmNet.EngineApi.Tests.Support;

/// <summary>Tests of the stock <c>docker</c> command on containers of the embedded engine, whose image <c>box:1</c> has a busybox and nothing else.</summary>
internal abstract class EmbeddedRuntime
{
    protected const string Busybox = "/bin/busybox";

    private TemporaryFolder folder = null!;
    private ImageStore images = null!;

    protected ContainerEngine Containers { get; private set; } = null!;

    protected TestEngine Engine { get; private set; } = null!;

    [SetUp]
    public async Task StartAsync()
    {
        Assume.That(DockerCommand.IsThere && File.Exists(Busybox), "needs the docker command and a static busybox");
        folder = new TemporaryFolder();
        images = new ImageStore(folder["images"]);
        using (var archive = RootArchive())
        {
            await images.ImportAsync(archive, "box", "1", ["LABEL from=image"], null, CancellationToken.None);
        }

        await OpenAsync(options => options);
    }

    [TearDown]
    public async Task StopAsync()
    {
        if (Engine is not null)
        {
            await Engine.DisposeAsync();
            foreach (var container in Containers.List())
            {
                await Containers.RemoveAsync(container.Id, force: true, CancellationToken.None);
            }

            await Containers.DisposeAsync();
            images.Dispose();
        }

        folder?.Dispose();
    }

    protected Task<string> DockerAsync(params string[] arguments) => DockerCommand.RunAsync(Engine, null, arguments);

    protected async Task RestartEngineAsync(Func<ContainerEngineOptions, ContainerEngineOptions> change)
    {
        await Engine.DisposeAsync();
        await Containers.DisposeAsync();
        await OpenAsync(change);
        await Containers.ResumeAsync(CancellationToken.None);
    }

    private async Task OpenAsync(Func<ContainerEngineOptions, ContainerEngineOptions> change)
    {
        Containers = new ContainerEngine(
            change(new ContainerEngineOptions
            {
                StateFolder = folder["state"],
                RunFolder = folder["run"],
                CgroupParent = $"swarmnet-api-{Environment.ProcessId}",
                Shim = [TestShim.Program],
            }),
            images);
        Engine = await TestEngine.StartAsync(
            null, options => options with { Images = images, Containers = Containers, Volumes = Containers.Volumes });
    }

    private static MemoryStream RootArchive()
    {
        var bytes = new MemoryStream();
        using (var tar = new TarWriter(bytes, leaveOpen: true))
        {
            tar.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, "bin/busybox")
            {
                DataStream = new MemoryStream(File.ReadAllBytes(Busybox)),
                Mode = (UnixFileMode)0x1ED,
            });
        }

        bytes.Position = 0;
        return bytes;
    }
}
