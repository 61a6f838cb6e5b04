using System.Text;
using System.Text.Json.Nodes;

namespace SwarmNet.Compose.Tests;

/// <summary>Paths as this system spells them. On Windows they have a drive and backslashes.</summary>
public sealed class LocalPathTests
{
    private static readonly string s_folder = OperatingSystem.IsWindows() ? "C:/src/shop" : "/src/shop";

    [TestCase("./conf")]
    [TestCase("../shop/conf")]
    [TestCase("${PWD}/conf")]
    public void A_folder_of_the_project_has_one_spelling(string source)
    {
        var model = Load("a.yaml", $"services: {{web: {{build: '{Native(source)}', volumes: ['{Native(source)}:/conf:ro', /srv:/srv]}}}}");
        var web = model["services"]!["web"]!;

        Assert.That(web["volumes"]!.AsArray().Select(mount => $"{mount!["source"]}"), Is.EqualTo([$"{s_folder}/conf", "/srv"]));
        Assert.That($"{web["build"]!["context"]}", Is.EqualTo($"{s_folder}/conf"));
    }

    [Test]
    public void COMPOSE_FILE_takes_a_colon_and_the_separator_of_the_system([Values] bool hasColon)
    {
        var files = Native($"{s_folder}/a.yaml{(hasColon ? ':' : Path.PathSeparator)}{s_folder}/b.yaml");

        Assert.That(
            Load(files, "services: {web: {image: a}}")["services"]!.AsObject().Select(one => one.Key), Is.EquivalentTo(["web", "db"]));
    }

    [Test]
    public void CRLF_changes_no_value()
    {
        const string Text =
            "services:\n  web:\n    image: a\n    command:\n      - |\n        one\n        two\n      - three\n        four\n";

        Assert.That(Load("a.yaml", Text.ReplaceLineEndings("\r\n")).ToJsonString(), Is.EqualTo(Load("a.yaml", Text).ToJsonString()));
    }

    private static string Native(string path) => path.Replace('/', Path.DirectorySeparatorChar);

    private static JsonObject Load(string composeFile, string text)
    {
        Dictionary<string, string> files = new() { [$"{s_folder}/a.yaml"] = text, [$"{s_folder}/b.yaml"] = "services: {db: {image: b}}" };
        return ComposeProject.Load([], new()
        {
            HasComposeMeaning = true,
            WorkingDirectory = Native(s_folder),
            Environment = name => name == "COMPOSE_FILE" ? composeFile : null,
            OpenFile = path => files.TryGetValue(path, out var content) ? new MemoryStream(Encoding.UTF8.GetBytes(content)) : null,
        }).ToJson();
    }
}
