using SwarmNet.Linux;

namespace SwarmNet.Cli.Lab;

/// <summary>A stock Docker engine in a lab's host, as on a machine where its package is installed.</summary>
internal static class LabDocker
{
    /// <summary>What a lab's record, and the daemon's setting, call it.</summary>
    public const string Engine = "docker";

    /// <summary>Starts it; it answers some seconds later, for which our daemon waits.</summary>
    public static async Task StartAsync(LabPaths paths, LabNode node)
    {
        var (folder, configuration) = (Path.Combine(paths.NodeFolder(node.Name), "docker"), Path.Combine(paths.NodeEtc(node.Name), "docker.json"));
        Directory.CreateDirectory(folder);
        if (!File.Exists(configuration))
        {
            File.WriteAllText(configuration, "{}\n");
        }

        using var nothing = File.OpenHandle("/dev/null");
        using var log = LabSetup.OpenLog(Path.Combine(paths.NodeFolder(node.Name), "docker.log"));
        try
        {
            using var process = await LabEnter.StartInHostAsync(node, new NamespacedProcessOptions
            {
                FileName = LabEnter.Locate("dockerd", Environment.GetEnvironmentVariable("PATH") ?? "/usr/sbin:/usr/bin:/sbin:/bin"),
                Arguments = ["--data-root", folder, "--config-file", configuration, "--cgroup-parent", $"/{paths.NodeCgroup(node.Name)}/docker"],
                WorkingDirectory = "/",
                StandardInput = nothing,
                StandardOutput = log,
                StandardError = log,
                NewSession = true,
            }).ConfigureAwait(false);
        }
        catch (LinuxException e) when (e.Errno == Errno.ENOENT)
        {
            throw new LabException("--engine docker needs a Docker engine on this machine: install the Debian package docker.io");
        }
    }
}
