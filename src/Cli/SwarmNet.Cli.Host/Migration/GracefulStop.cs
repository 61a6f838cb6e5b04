using System.Diagnostics;
using System.Globalization;
using SwarmNet.Features.Migration;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Cli.Migration;

/// <summary>
/// Gives tasks their stop grace period. A Docker Engine that shuts down kills them after 10 s, and one that sees them exit earlier
/// reports them as failed, so that they are replaced. So a task's containerd shim is paused, which hides the exit, and this command
/// signals the task. The shims continue once Docker's agent has stopped.
/// </summary>
internal sealed class GracefulStop(DockerNode docker, Action<string> say)
{
    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(100);

    /// <summary>Stops the tasks that need longer than Docker gives them, and then Docker itself.</summary>
    public void Run(Action stopDocker)
    {
        try
        {
            if (DockerService.ProcessFolder is not null)
            {
                StopTasks();
            }

            var stopping = Task.Run(stopDocker);
            while (!stopping.IsCompleted && AgentRuns())
            {
                Thread.Sleep(s_period);
            }

            ResumeShims();
            stopping.GetAwaiter().GetResult();
        }
        finally
        {
            ResumeShims();
        }
    }

    /// <summary>Also resumes those that a command has left paused when it was killed.</summary>
    public void ResumeShims() => SignalShims(docker.ContainerIds(), SIGCONT);

    /// <summary>Returns the folders in <c>/proc</c> of the shims that it has found.</summary>
    private static List<string> SignalShims(HashSet<string> containerIds, int signal)
    {
        var shims = Directory.EnumerateDirectories("/proc").Where(folder => char.IsAsciiDigit(folder[^1])
            && Arguments(folder) is [var program, .. var rest]
            && Path.GetFileName(program).StartsWith("containerd-shim", StringComparison.Ordinal)
            && rest.Any(argument => containerIds.Contains(Path.GetFileName(argument)))).ToList();
        shims.ForEach(folder => _ = kill(int.Parse(Path.GetFileName(folder), CultureInfo.InvariantCulture), signal));
        return shims;
    }

    private static string[] Arguments(string folder) =>
        Quietly(() => File.ReadAllText($"{folder}/cmdline").Split('\0', StringSplitOptions.RemoveEmptyEntries));

    /// <summary>A process can end at any time, and then has no entries.</summary>
    private static string[] Quietly(Func<string[]> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>A thread that has exited has no command line, even while its paused parent does not reap it.</summary>
    private static bool Runs(int pid) =>
        Quietly(() => Directory.GetDirectories($"/proc/{pid}/task")).Any(thread => Arguments(thread).Length > 0);

    private static string TargetOf(string link) => Quietly(() => [new FileInfo(link).LinkTarget ?? ""]).FirstOrDefault("");

    private static IEnumerable<string> OpenFiles(string process) =>
        Quietly(() => Directory.GetFileSystemEntries($"{process}/fd")).Select(TargetOf);

    private static bool AgentRuns() => DockerService.ProcessFolder is { } process
        && OpenFiles(process).Any(target => target.EndsWith("/swarm/worker/tasks.db", StringComparison.Ordinal));

    /// <summary>A paused shim does not read its task's output, which would block the task once the pipe is full.</summary>
    private static void DiscardOutput(int pid, List<string> shims)
    {
        foreach (var link in (string[])[$"/proc/{pid}/fd/1", $"/proc/{pid}/fd/2"])
        {
            if (TargetOf(link) is var pipe && pipe.StartsWith("pipe:", StringComparison.Ordinal)
                && shims.SelectMany(OpenFiles).Contains(pipe))
            {
                new Thread(() => Quietly(() =>
                {
                    using var output = File.OpenRead(link);
                    output.CopyTo(Stream.Null);
                    return [];
                }))
                { IsBackground = true }.Start();
            }
        }
    }

    private void StopTasks()
    {
        var tasks = docker.SlowTasks();
        var shims = SignalShims([.. tasks.Select(task => task.ContainerId)], SIGSTOP);
        foreach (var task in tasks)
        {
            say($"  Waiting up to {task.Grace.TotalSeconds:0} s for {Protocol.Printable.Of(task.Name)}.");
            DiscardOutput(task.Pid, shims);
            _ = kill(task.Pid, SignalNames.TryParse(task.StopSignal, out var signal) ? signal : SIGTERM);
        }

        for (var clock = Stopwatch.StartNew(); tasks.Count > 0; Thread.Sleep(s_period))
        {
            tasks.RemoveAll(task => !Runs(task.Pid));
            foreach (var late in tasks.FindAll(task => clock.Elapsed > task.Grace))
            {
                say($"  {Protocol.Printable.Of(late.Name)} has not stopped within its grace period, and is killed.");
                _ = kill(late.Pid, SIGKILL);
                tasks.Remove(late);
            }
        }
    }
}
