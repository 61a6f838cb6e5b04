using System.Text.RegularExpressions;

namespace SwarmNet.Docs.Tests;

/// <summary>What docs/architecture.md promises of the folders <c>Extensions/NAME</c>: each can be taken out.</summary>
public sealed class ExtensionTests
{
    [Test]
    public void Nothing_names_an_extension_but_its_own_folders()
    {
        var files = new[] { "src", "tests", "perf" }.SelectMany(top => Directory.EnumerateFiles(Path.Combine(Package.Repository, top), "*.cs", SearchOption.AllDirectories))
            .Where(file => !file.Contains("/obj/", StringComparison.Ordinal))
            .Select(file => (Path: file, Folder: Regex.Match(file, @"/Extensions/(\w+)/").Groups[1].Value, Text: File.ReadAllText(file))).ToList();
        var extensions = files.Where(file => file.Folder.Length > 0).GroupBy(file => file.Folder).ToList();

        Assert.That(extensions, Is.Not.Empty);
        foreach (var extension in extensions)
        {
            // Its namespace, or one of its types as a neighbour could write it without that.
            var naming = new Regex($@"\bExtensions\.{extension.Key}\b|\b{extension.Key}\.({string.Join('|', extension.Select(file => Path.GetFileNameWithoutExtension(file.Path)))})\b");
            Assert.That(files.Where(file => file.Folder != extension.Key && naming.IsMatch(file.Text)).Select(file => file.Path), Is.Empty, extension.Key);
        }
    }
}
