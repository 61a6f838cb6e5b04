using System.Reflection;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using NSwag.CodeGeneration.CSharp;
using SwarmNet.EngineApi.Tests.Support;

namespace SwarmNet.EngineApi.Tests.Calls;

/// <summary>The API's reference follows from the declarations. <c>SWARMNET_REWRITE=1</c> writes it.</summary>
public sealed class ApiReferenceTests
{
    private static readonly string s_folder = Path.Combine(RecordedSurface.Repository, "docs", "reference");

    [Test]
    public void The_generated_document_is_current() => AssertCurrent("openapi.json", new OpenApiDocument().Write());

    [Test]
    public void The_generated_list_is_current()
    {
        var tables = OpenApiDocument.PublicCalls.GroupBy(declared => declared.Group).Select(group => $"""
            ## {System.Text.RegularExpressions.Regex.Replace(group.Key, "(?<=.)(?!Guard)[A-Z]", letter => $" {letter.Value.ToLowerInvariant()}")}

            | call | role | what it does |
            | --- | --- | --- |
            {string.Join('\n', group.Select(Row))}

            """);
        AssertCurrent("api-calls.md", $"""
            <!-- Generated from the calls' declarations. Run scripts/rewrite-docs.sh instead of editing this page. -->
            # API calls

            These are the calls that SwarmNet [adds to Docker's API](api.md). [`openapi.json`](openapi.json) has their parameters, bodies and
            answers.

            {string.Join('\n', tables)}
            """);

        static string Row(DeclaredCall declared) => $"| `{declared.Call.Method} {OpenApiDocument.PathOf(declared.Call)}` "
            + $"| {OpenApiDocument.RolesOf(declared.Call)} | {DocComments.Of(declared.Field)} |";
    }

    [Test]
    public async Task A_client_that_NSwag_generates_deploys_lists_deployments_and_reads_why()
    {
        var document = await NSwag.OpenApiDocument.FromJsonAsync(new OpenApiDocument().Write());
        var settings = new CSharpClientGeneratorSettings { CSharpGeneratorSettings = { Namespace = "Generated" } };
        settings.CSharpGeneratorSettings.JsonLibrary = NJsonSchema.CodeGeneration.CSharp.CSharpJsonLibrary.SystemTextJson;
        var program = Compile(new CSharpClientGenerator(document, settings).GenerateFile(), """
            using System.Linq;
            using System.Text.Json;
            using Generated;

            public static class User
            {
                public static async System.Threading.Tasks.Task<string> RunAsync(System.Net.Http.HttpClient http)
                {
                    var spec = JsonElement.Parse(@"{ ""Name"": ""shop_db"", ""Labels"": { ""com.docker.stack.namespace"": ""shop"" },
                        ""TaskTemplate"": { ""ContainerSpec"": { ""Image"": ""postgres:17"" } } }");
                    var deployments = new DeploymentClient(http);
                    await deployments.CreateAsync("shop", new() { Services = [new() { Name = "shop_db", Spec = spec }] });
                    var listed = (await deployments.ListAsync("shop")).Single();
                    var why = await new WhyClient(http).OfNameAsync("shop_db", null, "service");
                    return $"{listed.Number} {listed.Outcome} {listed.Services.Single().Image}; {why.Type} {why.Name}: {why.Summary}";
                }
            }
            """);
        await using var engine = await TestEngine.StartRecordedAsync();

        var seen = await (Task<string>)program.GetType("User")!.GetMethod("RunAsync")!.Invoke(null, [engine.Http])!;

        Assert.That(seen, Is.EqualTo("1 running postgres:17; service shop_db: 0/1 running"));
    }

    private static void AssertCurrent(string name, string text)
    {
        if (Environment.GetEnvironmentVariable("SWARMNET_REWRITE") == "1")
        {
            File.WriteAllText(Path.Combine(s_folder, name), text);
        }

        Assert.That(File.ReadAllText(Path.Combine(s_folder, name)), Is.EqualTo(text), "run scripts/rewrite-docs.sh");
    }

    private static Assembly Compile(params string[] sources)
    {
        var framework = Directory.GetFiles(Path.GetDirectoryName(typeof(object).Assembly.Location)!, "System.*.dll");
        using var image = new MemoryStream();
        var result = CSharpCompilation.Create(
            "Generated", sources.Select(source => CSharpSyntaxTree.ParseText(source)),
            framework.Select(file => MetadataReference.CreateFromFile(file)), new(OutputKind.DynamicallyLinkedLibrary)).Emit(image);
        Assert.That(result.Diagnostics.Where(one => one.Severity == DiagnosticSeverity.Error), Is.Empty);
        return Assembly.Load(image.ToArray());
    }
}
