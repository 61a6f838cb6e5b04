using System.Reflection;
using System.Text.Json;
using System.Xml.Linq;

namespace SwarmNet.Docs.Tests;

/// <summary>
/// A folder outside the repository with our packages, packed as they are built, and for each a project that refers to it alone. They are restored into a packages folder of
/// their own, so that no copy of an earlier day counts, and without a network: others' packages come from where the repository's own restore has put them.
/// </summary>
internal sealed class LocalFeed : IDisposable
{
    /// <summary>What the packages are told of their repository.</summary>
    internal const string RepositoryUrl = "https://example.test/swarmnet.git";

    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(10);
    private static readonly Assembly Tests = typeof(LocalFeed).Assembly;

    private readonly string _folder = Directory.CreateTempSubdirectory("swarmnet-feed-").FullName;

    /// <summary>Of all packages. Known after <see cref="Pack"/>.</summary>
    internal string Version => Path.GetFileNameWithoutExtension(Directory.GetFiles(Feed, "SwarmNet.Raft.*.nupkg").Single())["SwarmNet.Raft.".Length..];

    /// <summary>Where the packed files are.</summary>
    internal string Feed => Path.Combine(_folder, "feed");

    /// <summary>The file of a package, <c>nupkg</c>, or of its symbols, <c>snupkg</c>.</summary>
    internal string FileOf(Package package, string extension) => Path.Combine(Feed, $"{package.Id}.{Version}.{extension}");

    /// <summary>The assembly that <see cref="BuildPrograms"/> makes of a package's program.</summary>
    internal string ProgramOf(Package package) => Path.Combine(FolderOf(package), "bin", "Program.dll");

    internal void Pack(IEnumerable<Package> packages) => Dotnet(
        "pack", Solution("packages", packages.Select(package => package.Project)), "--no-build", "--output", Feed,
        "--configuration", Tests.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration, $"-p:RepositoryUrl={RepositoryUrl}");

    internal void BuildPrograms(IReadOnlyList<Package> packages)
    {
        File.Copy(Path.Combine(Package.Repository, "global.json"), Path.Combine(_folder, "global.json"));
        File.WriteAllText(Path.Combine(_folder, "nuget.config"), $"""
            <configuration>
              <config><add key="globalPackagesFolder" value="restored" /></config>
              <fallbackPackageFolders><clear /></fallbackPackageFolders>
              <packageSources><clear /><add key="ours" value="feed" />{new XElement("add", new XAttribute("key", "others"), new XAttribute("value", OthersFolder()))}</packageSources>
              <packageSourceMapping>
                <clear />
                <packageSource key="ours"><package pattern="SwarmNet.*" /></packageSource>
                <packageSource key="others"><package pattern="*" /></packageSource>
              </packageSourceMapping>
            </configuration>
            """);

        // The folder once more: a variable of the environment would count more than the file.
        Dotnet("build", Solution("programs", [.. packages.Select(WriteProject)]), $"-p:RestorePackagesPath={Path.Combine(_folder, "restored")}");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static void Dotnet(string verb, params string[] arguments) =>
        Command.Run($"dotnet {verb}", TimeLimit, "dotnet", [verb, .. arguments, "-nologo", "-verbosity:quiet", "-maxCpuCount:1", "-nodeReuse:false"]);

    private static string OthersFolder()
    {
        using var assets = JsonDocument.Parse(File.ReadAllBytes(Path.Combine(Package.Repository, "tests", Tests.GetName().Name!, "obj", "project.assets.json")));
        return assets.RootElement.GetProperty("packageFolders").EnumerateObject().First().Name;
    }

    private string FolderOf(Package package) => Path.Combine(_folder, package.Id);

    private string WriteProject(Package package)
    {
        string folder = Directory.CreateDirectory(FolderOf(package)).FullName;
        string project = Path.Combine(folder, $"Uses.{package.Id}.csproj");
        File.WriteAllText(Path.Combine(folder, "Program.cs"), package.Program.Code);
        File.WriteAllText(project, $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net{Environment.Version.ToString(2)}</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <InvariantGlobalization>true</InvariantGlobalization>
                <AssemblyName>Program</AssemblyName>
                <PackageId>Uses.{package.Id}</PackageId>
                <OutDir>bin</OutDir>
                <UseAppHost>false</UseAppHost>
                <RunAnalyzers>false</RunAnalyzers>
                <NuGetAudit>false</NuGetAudit>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="{package.Id}" Version="{Version}" />
              </ItemGroup>
            </Project>
            """);
        return project;
    }

    private string Solution(string name, IEnumerable<string> projects)
    {
        string path = Path.Combine(_folder, name + ".slnx");
        new XElement("Solution", projects.Select(project => new XElement("Project", new XAttribute("Path", project)))).Save(path);
        return path;
    }
}
