using SwarmNet.Engine.Registry;
using SwarmNet.Linux;

namespace SwarmNet.Daemon;

/// <summary>A daemon's configuration: a JSON file in the form of Docker's <c>daemon.json</c>, and flags, which count more.</summary>
/// <param name="File">Path of the file.</param>
/// <param name="Flags">Values of the settings that were given as flags.</param>
public sealed record DaemonConfiguration(string File, IReadOnlyDictionary<DaemonSetting, IReadOnlyList<string>> Flags)
{
    /// <summary>Read when it is there; another one must be there.</summary>
    public const string DefaultFile = "/etc/swarmnet/daemon.json";

    /// <summary>The folder of relative paths in settings; empty for the working directory.</summary>
    internal string Folder { get; private init; } = "";

    /// <summary>Reads all of it. Throws <see cref="FormatException"/> with a line for each problem, which names its setting.</summary>
    public DaemonOptions Load()
    {
        var certificates = Path.Combine(Path.GetDirectoryName(Path.GetFullPath(File))!, "certs.d");
        var registries = new RegistryOptions { CertificateFolders = [certificates, .. new RegistryOptions().CertificateFolders] };
        var options = new DaemonOptions { Registries = registries };
        List<string> problems = [];
        var inFile = File == DefaultFile && !StoredPath.IsFile(File) ? [] : new DaemonFile(File, problems).Read();
        foreach (var (setting, values) in inFile.Where(setting => !Flags.ContainsKey(setting.Key)).Concat(Flags))
        {
            foreach (var value in values)
            {
                try
                {
                    options = setting.Set(options, IsPath(setting, value) ? Path.Combine(Folder, value) : value);
                }
                catch (FormatException e)
                {
                    problems.Add($"{(Flags.ContainsKey(setting) ? $"--{setting.Flag}" : $"\"{setting.Key}\" in {File}")}: {e.Message}");
                }
            }
        }

        problems.AddRange(options.Problems());
        if (options is { BridgeHasIPv6: false, BridgeIPv6Subnet: not null })
        {
            options = options with { Warnings = [.. options.Warnings, "fixed-cidr-v6 has no effect without ipv6"] };
        }

        // Docker then listens on localhost:2376, which would open a port that this configuration has not had.
        if ((options.Tls.IsOn || options.Tls.IsVerified) && options is { Hosts: [], ActivatedSockets: [] })
        {
            const string Warning = "tls and tlsverify have no effect without a TCP address in hosts, such as tcp://127.0.0.1:2376";
            options = options with { Warnings = [.. options.Warnings, Warning] };
        }

        var limits = (options.Registries.MaxConcurrentDownloads, options.Registries.MaxConcurrentUploads);
        if (options.Engine == EngineKind.Docker && limits != (registries.MaxConcurrentDownloads, registries.MaxConcurrentUploads))
        {
            const string Warning = "max-concurrent-downloads and max-concurrent-uploads have no effect: set them for Docker's daemon";
            options = options with { Warnings = [.. options.Warnings, Warning] };
        }

        var (http, https, exceptions) = options.Proxies;
        return problems.Count > 0 ? throw new FormatException(string.Join('\n', problems.Distinct()))
            : options.Proxies is (null, null, null) ? options
            : options with { Registries = options.Registries.WithProxies(http, https, exceptions) };
    }

    /// <summary>The same configuration, whose relative paths no longer depend on the working directory.</summary>
    internal DaemonConfiguration Anchor()
    {
        try
        {
            return this with { File = Path.GetFullPath(File), Folder = Environment.CurrentDirectory };
        }
        catch (FileNotFoundException)
        {
            // The directory is gone already. Relative paths must fail, and not be looked for in another one.
            const string Gone = "/(the removed working directory)";
            return this with { File = Path.Combine(Gone, File), Folder = Gone };
        }
    }

    private static bool IsPath(DaemonSetting setting, string value) => (setting.Key, value)
        is ("tlscacert" or "tlscert" or "tlskey", not "") or ("seccomp-profile", not ("" or "builtin" or "unconfined"));
}
