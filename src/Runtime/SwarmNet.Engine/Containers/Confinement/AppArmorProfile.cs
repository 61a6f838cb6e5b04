using System.ComponentModel;
using System.Diagnostics;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Containers.Confinement;

/// <summary>
/// The default AppArmor profile, of the effect of Docker's: a container does with its own files and processes what it likes, and mounts nothing, writes
/// nothing of the kernel's that a mount of <c>/proc</c> or <c>/sys</c> would let it, and reaches no process outside.
/// </summary>
internal static class AppArmorProfile
{
    public const string Name = "swarmnet-default";

    /// <summary>Complete in itself: which files can be included depends on the distribution.</summary>
    public const string Text = $$"""
        profile {{Name}} flags=(attach_disconnected,mediate_deleted) {
          capability,
          file,
          network,
          unix,
          umount,

          # The kernel's cryptography; seccomp cannot see it in calls of 32-bit programs.
          deny network alg,
          deny mount,

          # From the host, whose runtime has a profile of its own in some distributions, and among themselves.
          signal (receive) peer=unconfined,
          signal (receive) peer=crun,
          signal (receive) peer=runc,
          signal (send, receive) peer={{Name}},
          ptrace (trace, read, tracedby, readby) peer={{Name}},

          # With no-new-privileges, a runtime that has a profile stacks this one on its own.
          signal (send, receive) peer={crun,runc}//&{{Name}},
          ptrace (trace, read, tracedby, readby) peer={crun,runc}//&{{Name}},

          # Everything in /proc but the processes, whose names are numbers.
          deny /proc/* w,
          deny /proc/[^0-9]*/** wklx,
          deny /proc/{kcore,sysrq-trigger} rwklx,

          # Everything in /sys but the container's cgroups.
          deny /sys/{[^f]*,f[^s]*,fs/[^c]*,fs/c[^g]*,fs/cg[^r]*}/** wklx,
          deny /sys/{firmware,devices/virtual/powercap,kernel/security}/** rwklx,
        }

        """;

    /// <summary>Loads it into the kernel, in place of what an older version has loaded.</summary>
    /// <exception cref="ContainerException">The parser refuses.</exception>
    public static void Load(string parser)
    {
        try
        {
            using var process = Programs.Start(new ProcessStartInfo(parser, ["--replace", "--skip-cache"]) { RedirectStandardInput = true, RedirectStandardError = true });
            process.StandardInput.Write(Text);
            process.StandardInput.Close();
            var error = process.StandardError.ReadToEnd();
            process.WaitForExit();
            if (process.ExitCode != 0)
            {
                throw new ContainerException($"the AppArmor profile {Name} cannot be loaded: {error.Trim()}");
            }
        }
        catch (Exception e) when (e is Win32Exception or IOException)
        {
            throw new ContainerException($"the AppArmor profile {Name} cannot be loaded: {e.Message}", inner: e);
        }
    }
}
