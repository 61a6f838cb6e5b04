using System.Text.RegularExpressions;

namespace SwarmNet.Docs.Tests;

/// <summary>Programs that use SwarmNet.Engine with an ordinary mistake.</summary>
public sealed class EngineSlipTests
{
    [Test]
    public void Every_sample_with_an_engine_handles_its_shim() => Assert.That(
        ReadmeSample.Readmes.SelectMany(ReadmeSample.Of).Select(sample => sample.Code).Where(code => code.Contains("new ContainerEngine(")),
        Is.Not.Empty.And.All.Contains("ContainerShim.IsAsked"));

    [Test]
    [Category("Kernel")]
    public void A_program_without_the_shims_line_is_told_to_add_it()
    {
        var sample = Package.All.Single(package => package.Id == "SwarmNet.Engine").Program;
        var code = Regex.Replace(sample.Code, @"if \(ContainerShim.*", "")
            .Replace("await engine.StartAsync(container.Id, default);", """
                try { await engine.StartAsync(container.Id, default); }
                catch (SwarmNet.Engine.ContainerException e) { Console.WriteLine(e.Message.ReplaceLineEndings(" ")); }
                """);
        SampleRunner.Run(sample with { Code = code, Output = "*Begin it with: if (ContainerShim.IsAsked(args))*" });
    }

    [Test]
    [Category("Kernel")]
    public void A_second_process_gets_no_engine_on_the_same_folder()
    {
        const string Code = """
            using SwarmNet.Engine;
            using SwarmNet.Engine.Containers;

            try
            {
                await using var engine = new ContainerEngine(new() { StateFolder = "/run/a", RunFolder = "/run/b" }, new("/run/a"));
                if (args is []) System.Diagnostics.Process.Start(Environment.ProcessPath!, [Environment.GetCommandLineArgs()[0], "2"]).WaitForExit();
            }
            catch (ContainerException e) { Console.WriteLine(e.Message); }
            """;
        SampleRunner.Run(new ReadmeSample("x", 1, Code, true, "another process runs the containers*"));
    }

    [Test]
    [Category("Kernel")]
    public void A_second_process_or_an_outdated_instance_reads_images_and_cannot_lose_one()
    {
        const string Code = """
            using SwarmNet.Engine.Images;

            using var store = new ImageStore("/run/images");
            if (args is [var name]) { await Import(store, name); return; }

            var outdated = new ImageStore("/run/images");
            await Import(store, "first");
            await Import(outdated, "outdated");
            var unpacking = Directory.CreateDirectory("/run/images/layers/.incoming-1").FullName;
            Another("second");
            Console.WriteLine(Directory.Exists(unpacking));
            store.Dispose();
            outdated.Dispose();
            Another("third");

            static void Another(string name) =>
                System.Diagnostics.Process.Start(Environment.ProcessPath!, [Environment.GetCommandLineArgs()[0], name]).WaitForExit();

            static async Task Import(ImageStore store, string name)
            {
                try { await store.ImportAsync(new MemoryStream(new byte[1024]), name, "1", [], name, default); }
                catch (ImageException e) { Console.Write(e.Message); }
                Console.WriteLine($"[{store.List().Count}]");
            }
            """;
        SampleRunner.Run(new ReadmeSample("x", 1, Code, true, "[1]\n*open the store again*[0]\nanother process*[1]\nTrue\n[2]\n"));
    }
}
