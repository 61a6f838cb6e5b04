using System.IO.Pipelines;
using SwarmNet.Engine.Images;

namespace SwarmNet.Engine.Tests.Images;

/// <summary>An archive is unpacked while it arrives.</summary>
public sealed class CutUploadTests
{
    [Test]
    public async Task An_upload_that_fails_adds_nothing_although_its_archive_was_whole([Values] bool loads)
    {
        using var folder = new TemporaryFolder();
        using var store = new ImageStore(folder.Path);
        var archive = new TarBuilder().File("a", new byte[100_000], 0x1A4).ToArray();
        if (loads)
        {
            await store.ImportAsync(new MemoryStream(archive), "app", null, [], null, default);
            using var saved = new MemoryStream();
            await store.Save(["app"]).WriteAsync(saved, default);
            await store.RemoveAsync("app", force: true, cancellationToken: default);
            archive = saved.ToArray();
        }

        var upload = new Pipe(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1));
        Task adding = loads ? store.LoadAsync(upload.Reader.AsStream(), null, default)
            : store.ImportAsync(upload.Reader.AsStream(), "app", null, [], null, default);
        await upload.Writer.WriteAsync(archive);
        await upload.Writer.CompleteAsync(new IOException("the client is gone"));

        await Assert.ThatAsync(() => adding, Throws.TypeOf<IOException>().With.Message.EqualTo("the client is gone"));
        Assert.That(store.List(), Is.Empty);
        Assert.That(Directory.GetFileSystemEntries(store.Layers.Folder), Is.Empty);
    }
}
