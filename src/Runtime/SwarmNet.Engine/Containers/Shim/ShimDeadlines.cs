using System.Globalization;
using SwarmNet.Linux;
using static SwarmNet.Linux.LibCExtras;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers.Shim;

/// <summary>What a shim does on time, even if the daemon is frozen or dead: it ends a freeze, and kills when a lease has ended.</summary>
internal sealed unsafe class ShimDeadlines
{
    /// <summary>No deadline.</summary>
    public const long Never = long.MaxValue;

    /// <summary>As a time to kill: keep the deadline that there is, and kill at once if there is none.</summary>
    public const long Unrenewed = 0;

    /// <summary>The error of a container whose lease has ended.</summary>
    public const string Fenced = "killed by swarmnet.volume-failover: its node could not renew its volume's lease with the managers";

    private const string FileName = "lease";

    private readonly string _cgroup;
    private long _killAt;
    private long _thawAt = Never;
    private int _freezer = -1;

    /// <exception cref="ShimException">The lease has ended before the container could start.</exception>
    public ShimDeadlines(string io, string cgroup)
    {
        var file = Path.Combine(io, FileName);
        (_cgroup, _killAt) = (cgroup, StoredPath.IsFile(file) ? long.Parse(File.ReadAllText(file), CultureInfo.InvariantCulture) : Never);
        if (Environment.TickCount64 >= _killAt)
        {
            throw new ShimException(Fenced);
        }
    }

    public bool HasKilled { get; private set; }

    /// <summary>Leaves the first deadline for a shim that is about to start, so that the container never runs without one.</summary>
    public static void Write(string io, long killAt) => Container.Write(
        Path.Combine(io, FileName), System.Text.Encoding.ASCII.GetBytes(killAt.ToString(CultureInfo.InvariantCulture)));

    /// <summary>Does what is due, and returns the milliseconds until the next deadline, or -1.</summary>
    public int Enforce(int process)
    {
        var now = Environment.TickCount64;
        if (now >= _killAt)
        {
            (HasKilled, _killAt) = (pidfd_send_signal(process, SIGKILL, null, 0) == 0, Never);
        }

        if (now >= _thawAt)
        {
            Thaw();
        }

        return Math.Min(_killAt, _thawAt) is not Never and var next ? (int)Math.Clamp(next - now, 1, int.MaxValue) : -1;
    }

    /// <summary>Carries out <see cref="ShimControl.KillAt"/> or <see cref="ShimControl.FreezeUntil"/>, and answers it.</summary>
    public void Serve(int client, byte order, long time)
    {
        if (order == ShimControl.KillAt)
        {
            _killAt = time == Unrenewed && _killAt != Never ? _killAt : time;
        }
        else if (time > Environment.TickCount64)
        {
            (_freezer, _thawAt) = (client, time);
            Cgroups.Freeze(_cgroup);
        }
        else
        {
            Leave(client);
        }

        _ = send(client, &order, 1, MSG_NOSIGNAL);
    }

    /// <summary>Ends the freeze that a client has asked for.</summary>
    public void Leave(int client)
    {
        if (client == _freezer)
        {
            Thaw();
        }
    }

    private void Thaw()
    {
        (_freezer, _thawAt) = (-1, Never);
        Cgroups.Thaw(_cgroup);
    }
}
