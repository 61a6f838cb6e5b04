using System.Globalization;
using static Tmds.Linux.LibC;

namespace SwarmNet.Linux;

/// <summary>One control group: the same path in every mounted hierarchy.</summary>
[SupportedOSPlatform("linux")]
public sealed class Cgroup
{
    private readonly IReadOnlyList<string> _mountPoints;

    internal Cgroup(IReadOnlyList<string> mountPoints, string path)
    {
        _mountPoints = mountPoints;
        Path = path;
    }

    /// <summary>Relative to the root of each hierarchy, without a leading slash.</summary>
    public string Path { get; }

    /// <summary>The folders that exist.</summary>
    public IEnumerable<string> Folders => _mountPoints.Select(FolderIn).Where(Directory.Exists);

    /// <summary>Numbers of the processes in it, in any hierarchy, groups below included.</summary>
    public IReadOnlySet<int> Processes
    {
        get
        {
            var pids = new HashSet<int>();
            foreach (string folder in Folders)
            {
                CollectProcesses(folder, pids);
            }

            return pids;
        }
    }

    /// <summary>Moves a process (with all its threads) into this group, in every hierarchy.</summary>
    public void AddProcess(int pid)
    {
        foreach (string folder in Folders)
        {
            Write(folder + "/cgroup.procs", pid.ToString(CultureInfo.InvariantCulture));
        }
    }

    /// <summary>Sends SIGKILL to every process in it and below.</summary>
    public void Kill()
    {
        KillProcesses();

        // A process that version 1 has frozen dies only when it is thawed.
        foreach (string folder in Folders.Where(folder => File.Exists(folder + "/freezer.state")))
        {
            Thaw(folder);
        }
    }

    /// <summary>
    /// Removes the group and those below; absence is not an error. Throws <see cref="LinuxException"/> with EBUSY when processes are
    /// still in it.
    /// </summary>
    public void Remove()
    {
        foreach (string folder in Folders)
        {
            RemoveTree(folder);
        }
    }

    /// <summary>Kills what is inside until nothing is left, then removes the group. EBUSY when that takes longer than <paramref name="patience"/>.</summary>
    public async Task KillAndRemoveAsync(TimeSpan patience, TimeProvider time, CancellationToken cancellationToken = default)
    {
        long start = time.GetTimestamp();
        while (true)
        {
            Kill();
            try
            {
                Remove();
                return;
            }
            catch (LinuxException e) when (e.Errno == Errno.EBUSY && time.GetElapsedTime(start) < patience)
            {
                // A killed process leaves its group only when it is dead, and forks may have slipped through.
                await Task.Delay(TimeSpan.FromMilliseconds(5), time, cancellationToken);
            }
        }
    }

    /// <inheritdoc/>
    public override string ToString() => Path;

    internal unsafe void Create()
    {
        foreach (string mountPoint in _mountPoints)
        {
            string folder = mountPoint;
            foreach (string part in Path.Split('/'))
            {
                string parent = folder;
                folder += "/" + part;
                using CString name = new(folder);
                if (mkdir(name, 0x1ed) == 0) // 0755
                {
                    InheritCpuset(parent, folder);
                }
                else if (LinuxException.LastErrno != Errno.EEXIST)
                {
                    LinuxException.ThrowLast($"create cgroup {folder}");
                }
            }
        }
    }

    /// <summary>
    /// A listed process can end, and any other can get its number. So each is opened first, and killed only if it is still listed then.
    /// </summary>
    private unsafe void KillProcesses()
    {
        List<PidFd> opened = [];
        try
        {
            // A process of another pid namespace shows as 0.
            opened.AddRange(Processes.Where(pid => pid > 0).Select(PidFd.TryOpen).OfType<PidFd>());
            IReadOnlySet<int> listed = Processes;
            foreach (PidFd process in opened.Where(process => listed.Contains(process.Pid)))
            {
                _ = LibCExtras.pidfd_send_signal(process.Descriptor.Number, SIGKILL, null, 0);
            }
        }
        finally
        {
            opened.ForEach(process => process.Dispose());
        }
    }

    /// <summary>A new v1 cpuset has no CPU and no memory node, and takes no process until it has (cpuset(7)).</summary>
    private static void InheritCpuset(string parent, string folder)
    {
        foreach (string file in new[] { "/cpuset.cpus", "/cpuset.mems" })
        {
            if (File.Exists(folder + file) && !File.Exists(folder + "/cgroup.type") && File.ReadAllText(folder + file).Trim().Length == 0)
            {
                Write(folder + file, File.ReadAllText(parent + file).Trim());
            }
        }
    }

    private static void Thaw(string folder)
    {
        try
        {
            Write(folder + "/freezer.state", "THAWED");
            Array.ForEach(Directory.GetDirectories(folder), Thaw);
        }
        catch (Exception e) when (e is DirectoryNotFoundException or LinuxException { Errno: Errno.ENOENT or Errno.ENODEV })
        {
            // It has been removed meanwhile.
        }
    }

    private static void CollectProcesses(string folder, HashSet<int> pids)
    {
        try
        {
            foreach (string line in File.ReadLines(folder + "/cgroup.procs"))
            {
                if (int.TryParse(line, NumberStyles.None, CultureInfo.InvariantCulture, out int pid))
                {
                    pids.Add(pid);
                }
            }

            foreach (string child in Directory.GetDirectories(folder))
            {
                CollectProcesses(child, pids);
            }
        }
        catch (Exception e) when (e is DirectoryNotFoundException or FileNotFoundException || (e is IOException && (e.HResult & 0xffff) == (int)Errno.ENODEV))
        {
            // Removed while we looked (a read in a dead group is ENODEV): nothing is in it.
        }
    }

    private static unsafe void RemoveTree(string folder)
    {
        string[] children;
        try
        {
            children = Directory.GetDirectories(folder);
        }
        catch (DirectoryNotFoundException)
        {
            return;
        }

        foreach (string child in children)
        {
            RemoveTree(child);
        }

        using CString name = new(folder);
        if (rmdir(name) != 0 && LinuxException.LastErrno != Errno.ENOENT)
        {
            LinuxException.ThrowLast($"remove cgroup {folder}");
        }
    }

    private static unsafe void Write(string file, string text)
    {
        using FileDescriptor fd = FileDescriptor.Open(file, O_WRONLY);
        byte[] bytes = System.Text.Encoding.ASCII.GetBytes(text);
        fixed (byte* p = bytes)
        {
            if (write(fd.Number, p, bytes.Length) != bytes.Length)
            {
                LinuxException.ThrowLast($"write {text} to {file}");
            }
        }
    }

    private string FolderIn(string mountPoint) => mountPoint + "/" + Path;
}
