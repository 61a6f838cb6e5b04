#:package Testcontainers@4.17.0
#:property PublishAot=false

// What a user's test does with Testcontainers for .NET. It builds the Dockerfile in the current folder, which DockerToolTests provides.
using DotNet.Testcontainers.Builders;

await using var image = new ImageFromDockerfileBuilder().WithDockerfileDirectory(Environment.CurrentDirectory)
    .WithBuildArgument("PAGE", "built").Build();
await image.CreateAsync();
await using var network = new NetworkBuilder().Build();
await using var volume = new VolumeBuilder().Build();
await using var web = new ContainerBuilder(image)
    .WithNetwork(network).WithNetworkAliases("web").WithPortBinding(80, assignRandomHostPort: true).WithVolumeMount(volume, "/data")
    .WithResourceMapping("copied"u8.ToArray(), FilePath.Of("/www/copied"))
    .WithCommand("sh", "-c", "echo stored >/data/file; httpd -h /www; echo ready; exec sleep 1000")
    .WithWaitStrategy(Wait.ForUnixContainer().UntilMessageIsLogged("ready").UntilHttpRequestIsSucceeded(request => request.ForPort(80)))
    .Build();
await using var client = new ContainerBuilder("busybox:latest").WithNetwork(network).WithCommand("sleep", "1000").DependsOn(web).Build();
await client.StartAsync();

using var http = new HttpClient();
string[] answers =
[
    await http.GetStringAsync($"http://{web.Hostname}:{web.GetMappedPublicPort(80)}/"),
    (await client.ExecAsync(["wget", "-qO-", "http://web/"])).Stdout,
    (await client.ExecAsync(["wget", "-qO-", "http://web/copied"])).Stdout,
    System.Text.Encoding.UTF8.GetString(await web.ReadFileAsync("/data/file")),
    (await web.GetLogsAsync(timestampsEnabled: false)).Stdout,
];
Console.WriteLine(string.Join(" | ", answers.Select(answer => answer.Trim())));
