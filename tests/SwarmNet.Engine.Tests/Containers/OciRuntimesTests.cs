using System.Diagnostics;
using SwarmNet.Engine.Containers;
using SwarmNet.Testing;

namespace SwarmNet.Engine.Tests.Containers;

internal sealed class OciRuntimesTests
{
    [Test]
    public void A_runtime_gets_its_arguments_unchanged_and_older_containers_keep_theirs()
    {
        using var folder = new TemporaryFolder();
        var (first, second) = (PathWith("[%s]", "it's $HOME", "a  b"), PathWith("<%s>"));

        Assert.That((Run(first), Run(second)), Is.EqualTo(("[it's $HOME][a  b][last word]", "<last word>")));
        Assert.That((Path.GetFileName(first), PathWith()), Is.EqualTo(("printf", "/usr/bin/printf")));

        string PathWith(params string[] arguments) => new OciRuntimes(new ContainerEngineOptions
        {
            StateFolder = folder.Path,
            RunFolder = folder.Path,
            Runtimes = new Dictionary<string, string> { ["own"] = "/usr/bin/printf" },
            RuntimeArguments = new Dictionary<string, IReadOnlyList<string>> { ["own"] = arguments },
        }).PathOf("own")!;

        // Through the shell: a process that another test forks may still have the new script open for writing.
        static string Run(string script)
        {
            using var process = Process.Start(new ProcessStartInfo("sh", [script, "last word"]) { RedirectStandardOutput = true })!;
            return process.StandardOutput.ReadToEnd();
        }
    }
}
