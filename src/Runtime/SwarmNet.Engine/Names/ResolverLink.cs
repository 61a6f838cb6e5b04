using System.Collections;
using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Containers;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Names;

/// <summary>A daemon's hold on one resolver. Blocks; throws <see cref="IOException"/> or <see cref="LinuxException"/>.</summary>
internal sealed partial class ResolverLink(ResolverChannel channel, ILogger logger) : IDisposable
{
    private FileDescriptor? _process;

    public string Version { get; private set; } = "";

    /// <summary>Starts one without waiting for it. Without options it is a thread of this process.</summary>
    public static ResolverLink Spawn(ResolverOptions? options, ILogger logger) =>
        new(options is null ? StartThread() : StartProcess(options, logger), logger);

    /// <summary>Has a new one filled, and only then makes it the one that daemons find.</summary>
    public static ResolverLink Start(ResolverLink link, ResolverOptions? options, Action<ResolverLink> fill)
    {
        try
        {
            link.ReadState((_, _) => { });
            fill(link);
            if (options is not null)
            {
                File.Move(options.SocketPath + ".new", options.SocketPath, overwrite: true);
            }

            return link;
        }
        catch
        {
            link.Kill();
            throw;
        }
    }

    /// <summary>First of all: its tables, and its views with their sockets.</summary>
    public void ReadState(Action<ResolverMessage, FileDescriptor[]> take)
    {
        var (hello, process) = channel.Receive();
        (Version, _process) = (hello.Version, process.FirstOrDefault());
        while (channel.Receive() is var (message, descriptors) && message.CalculateSize() > 0)
        {
            take(message, descriptors);
        }
    }

    /// <summary>In force when this returns.</summary>
    public void Tell(ResolverMessage message, params ReadOnlySpan<FileDescriptor> descriptors)
    {
        channel.Send(message, descriptors);
        ResolverTelemetry.Repeat(channel.Receive().Message.Report, logger);
    }

    public unsafe void Kill()
    {
        _ = _process is null ? 0 : LibCExtras.pidfd_send_signal(_process.Number, SIGKILL, null, 0);
        Dispose();
    }

    /// <summary>A process goes on.</summary>
    public void Dispose()
    {
        channel.Dispose();
        _process?.Dispose();
    }

    private static ResolverChannel StartThread()
    {
        var (ours, theirs) = ResolverChannel.Pair();
        new Thread(Serve) { Name = "resolver", IsBackground = true }.Start();
        return ours;

        void Serve()
        {
            using var telemetry = new ResolverTelemetry();
            using var service = new ResolverService(telemetry);
            service.Serve(theirs, "");
        }
    }

    /// <summary>
    /// Cached answers survive collections, so the resolver would allow itself as much garbage as its program's settings do. It never
    /// returns memory, and so it collects after 6 MiB at most.
    /// </summary>
    private static Dictionary<string, string> EnvironmentOfProcess()
    {
        var environment = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .ToDictionary(pair => (string)pair.Key, pair => (string?)pair.Value ?? "");
        environment["DOTNET_GCGen0MaxBudget"] = "0x600000";
        return environment;
    }

    private static ResolverChannel StartProcess(ResolverOptions options, ILogger logger)
    {
        var path = options.SocketPath + ".new";
        Directory.CreateDirectory(options.Folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        File.Delete(path);
        using var listener = ResolverChannel.Listen(path);
        using var errors = File.OpenHandle(Path.Combine(options.Folder, "stderr"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
        var said = new byte[4096];
        if (RandomAccess.Read(errors, said, 0) is > 0 and var length)
        {
            LogLastWords(logger, System.Text.Encoding.UTF8.GetString(said, 0, length));
            RandomAccess.SetLength(errors, 0);
        }

        // Before it starts: it ends when nobody needs it.
        var connected = ResolverChannel.Connect(path);
        try
        {
            using var process = NamespacedProcess.StartAsync(new()
            {
                FileName = options.Program,
                Arguments = ResolverProcess.Arguments(options.SocketPath, path, options.Version),
                Environment = EnvironmentOfProcess(),
                WorkingDirectory = "/",
                StandardInput = listener,
                StandardOutput = errors,
                StandardError = errors,
                NewSession = true,
            }).GetAwaiter().GetResult();

            // Reaps it.
            _ = process.WaitForExitAsync();
            Place(process.Pid, options, logger);
            return connected;
        }
        catch
        {
            connected.Dispose();
            throw;
        }
    }

    private static void Place(int pid, ResolverOptions options, ILogger logger)
    {
        try
        {
            if (SystemdScope.IsBooted)
            {
                SystemdScope.StartAsync(SystemdScope.PathOf(options.CgroupParent, $"resolver-{pid}"), pid, "The resolver of SwarmNet's containers").GetAwaiter().GetResult();
            }
        }
        catch (IOException e)
        {
            LogWithoutScope(logger, e.Message);
        }
    }

    [LoggerMessage(8203, LogLevel.Warning, "The resolver process stays in the daemon's unit: {Reason}")]
    private static partial void LogWithoutScope(ILogger logger, string reason);

    [LoggerMessage(8204, LogLevel.Error, "The last resolver process wrote: {Text}")]
    private static partial void LogLastWords(ILogger logger, string text);
}
