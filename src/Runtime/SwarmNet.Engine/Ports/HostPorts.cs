using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Logging;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Ports;

/// <summary>
/// The one owner of a host's published ports. It knows every claim, and restores all of them before its first write to the kernel. A
/// claim that is blocked affects no other, is reported, and is tried again until it holds. Thread-safe.
/// </summary>
internal sealed partial class HostPorts : IDisposable
{
    /// <summary>Among the owners that are expected, this one stands for all shared claims.</summary>
    public const string SharedOwners = "shared";

    public static readonly TimeSpan RetryPeriod = TimeSpan.FromSeconds(2);

    /// <summary>How long a change waits for the owners that are still expected.</summary>
    public static readonly TimeSpan AdoptionTimeout = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly IPortKernel _kernel;
    private readonly PortObstacles _obstacles;
    private readonly ClaimStore? _store;
    private readonly Func<IEnumerable<string>> _living;
    private readonly NodeProblems _problems;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ITimer _retry;
    private readonly List<PortClaim> _claims;

    // Owners whose ports an earlier process published without a record. Nothing is written to the kernel while there are any.
    private readonly HashSet<string> _expected;

    // Owners that are only known from the store. Their claims go when their namespace does.
    private readonly HashSet<string> _restored;

    // The claims with their states, as the kernel last took them.
    private List<PortClaim>? _resolved;
    private List<NodeProblem> _reported = [];
    private long? _waitingSince;
    private bool _isDirty;
    private bool _isRetryDue;
    private bool _isDisposed;

    /// <param name="kernel">Publishes the ports.</param>
    /// <param name="store">Null to keep no claims across restarts.</param>
    /// <param name="living">The IDs of the owners that exist on the host, whether or not they have been adopted.</param>
    /// <param name="problems">Gets the claims that are not in force.</param>
    /// <param name="time">The clock of the retries.</param>
    /// <param name="logger">Gets each problem once.</param>
    public HostPorts(
        IPortKernel kernel, ClaimStore? store, Func<IEnumerable<string>> living, NodeProblems problems, TimeProvider time, ILogger logger)
    {
        (_kernel, _store, _living, _problems, _time, _logger) = (kernel, store, living, problems, time, logger);
        _obstacles = new PortObstacles(kernel);
        _retry = time.CreateTimer(_ => Retry(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        var stored = store?.Load();
        _claims = [.. stored ?? []];
        _restored = [.. _claims.Select(HolderOf)];
        _expected = store is not null && stored is null && kernel.HasTables() ? [.. living()] : [];
        RetrySoon();
    }

    /// <summary>Gets the claims that are about to be published, unless only backends have changed.</summary>
    public Action<IReadOnlyList<PortClaim>>? Publishing { get; init; }

    public IReadOnlyList<PortClaim> Claims
    {
        get
        {
            lock (_lock)
            {
                return [.. _claims];
            }
        }
    }

    /// <summary>Replaces the claims of a container or task.</summary>
    /// <param name="owner">The container or task.</param>
    /// <param name="choose">Lists its ports. Its argument gives ports that are free.</param>
    /// <remarks>
    /// An owner that already has claims, also from before a restart, is running and is not refused. What it cannot have is reported.
    /// </remarks>
    /// <exception cref="OverlayException">A port is taken, or cannot be published. Nothing has changed.</exception>
    public void Claim(PortOwner owner, Func<FreePorts, IEnumerable<PublishedPort>> choose)
    {
        lock (_lock)
        {
            // "-p 0.0.0.0:80:80 -p [::]:80:80" asks for the same twice.
            List<PortClaim> wanted = [.. choose(new FreePorts(_claims, _kernel)).SelectMany(port => Split(owner, port))
                .DistinctBy(claim => (claim.Key, claim.Port.Backends is [var only] ? only : null))];
            ForgetGone();
            var before = _claims.FindAll(claim => HolderOf(claim) == owner.Id);
            var isRunning = _expected.Remove(owner.Id) || before.Count > 0;
            _restored.Remove(owner.Id);
            if (!isRunning)
            {
                Admit(owner, wanted);
                StartWaiting();
            }

            Replace(owner.Id, wanted);
            if (Apply() is { } failure && !isRunning)
            {
                Replace(owner.Id, before);
                Apply();
                ExceptionDispatchInfo.Throw(failure);
            }
        }
    }

    /// <summary>Ends the claims of a container or task, whether this process or an earlier one made them.</summary>
    public void Release(string ownerId)
    {
        lock (_lock)
        {
            _restored.Remove(ownerId);
            if (Replace(ownerId, []) | (_expected.Remove(ownerId) && _claims.Count > 0))
            {
                Apply();
            }
        }
    }

    /// <summary>Replaces all claims of the kind <see cref="ClaimKind.Shared"/>.</summary>
    public void SetShared(IEnumerable<PortClaim> claims)
    {
        lock (_lock)
        {
            _restored.Remove(SharedOwners);
            _expected.Remove(SharedOwners);
            List<PortClaim> wanted = [.. claims.SelectMany(claim => Split(claim.Owner, claim.Port))];
            StartWaiting();
            if (_resolved is not null && AreShared(wanted))
            {
                // As at the end of each repair pass. The kernel still gets another chance at what it has put off.
                Apply(changed: []);
                return;
            }

            Replace(SharedOwners, wanted);
            Apply();
        }
    }

    /// <summary>
    /// Gives some shared claims other backends, which changes nobody's right to a port. False, and nothing has changed, if they differ in
    /// more or a retry is pending: that takes <see cref="SetShared"/>.
    /// </summary>
    public bool TryChangeBackends(IReadOnlyList<PortClaim> claims)
    {
        lock (_lock)
        {
            ForgetGone();
            if (_isDirty || _resolved is null)
            {
                return false;
            }

            var places = claims.Select(claim => (Claim: claim, Wanted: PlaceOf(claim, _claims), Resolved: PlaceOf(claim, _resolved)))
                .ToList();
            if (places.Exists(one => one.Wanted < 0 || one.Resolved < 0 || !DifferOnlyInBackends(_claims[one.Wanted], one.Claim)))
            {
                return false;
            }

            foreach (var (claim, wanted, resolved) in places)
            {
                _claims[wanted] = claim;
                _resolved[resolved] = _resolved[resolved] with { Port = claim.Port with { Except = _resolved[resolved].Port.Except } };
            }

            Apply(claims);
            return true;
        }
    }

    /// <summary>Publishes all claims again, soon.</summary>
    public void Republish()
    {
        lock (_lock)
        {
            _isDirty |= _claims.Count > 0;
            RetrySoon();
        }
    }

    /// <summary>Runs <paramref name="delete"/> if no owner that this process knows claims a port.</summary>
    public void IfUnused(Action delete)
    {
        lock (_lock)
        {
            if (_claims.TrueForAll(claim => _restored.Contains(HolderOf(claim))))
            {
                _claims.Clear();
                _restored.Clear();
                _expected.Clear();
                Apply();
                _isDirty = false;
                delete();
            }
        }
    }

    /// <summary>The ports stay published.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _retry.Dispose();
        }
    }

    private static string HolderOf(PortClaim claim) => claim.Owner.Kind == ClaimKind.Shared ? SharedOwners : claim.Owner.Id;

    private static bool DifferOnlyInBackends(PortClaim one, PortClaim other) =>
        one.Port with { Backends = other.Port.Backends } == other.Port;

    private static int PlaceOf(PortClaim claim, List<PortClaim> claims) => claims.FindIndex(other =>
        other.Port.Port == claim.Port.Port && other.Key == claim.Key && other.Owner == claim.Owner);

    private static IEnumerable<PortClaim> Split(PortOwner owner, PublishedPort port) => port.LastPort <= port.Port ? [new(owner, port)]
        : Enumerable.Range(0, port.LastPort - port.Port + 1).Select(offset => new PortClaim(owner, port with
        {
            Port = (ushort)(port.Port + offset),
            LastPort = (ushort)(port.Port + offset),
            Backends = [.. port.Backends.Select(backend => backend with { TargetPort = (ushort)(backend.TargetPort + offset) })],
        }));

    /// <summary>Whether these, in any order, are the shared claims already.</summary>
    private bool AreShared(List<PortClaim> claims)
    {
        var shared = _claims.Where(claim => claim.Owner.Kind == ClaimKind.Shared).ToLookup(claim => (claim.Owner, claim.Key));
        return shared.Sum(same => same.Count()) == claims.Count && claims.TrueForAll(claim => shared[(claim.Owner, claim.Key)]
            .Any(known => DifferOnlyInBackends(known, claim) && known.Port.Backends.SequenceEqual(claim.Port.Backends)));
    }

    private void Admit(PortOwner owner, List<PortClaim> wanted)
    {
        if (PortTable.FindRival(_claims, wanted) is var (claim, rival))
        {
            throw new PortAllocatedException(claim.Key, rival.Owner);
        }

        var resolved = _obstacles.Resolve([.. _claims.Where(one => HolderOf(one) != owner.Id), .. wanted]);
        if (resolved.Find(one => one.Owner == owner && one.State == ClaimState.Blocked) is { } blocked)
        {
            // The next attempt probes again.
            _obstacles.Resolve(_claims);
            var remedy = blocked.Reason.StartsWith("already in use", StringComparison.Ordinal) ? ": stop it, or publish another port" : "";
            throw new PortConflictException($"Port {blocked.Key} is {blocked.Reason}{remedy}.", [blocked.Key]);
        }
    }

    /// <summary>An owner keeps its place in the order, so adopting tasks in any order changes no winner.</summary>
    private bool Replace(string holder, List<PortClaim> claims)
    {
        var place = _claims.FindIndex(claim => HolderOf(claim) == holder);
        _claims.RemoveAll(claim => HolderOf(claim) == holder);
        _claims.InsertRange(place < 0 ? _claims.Count : place, claims);
        return place >= 0;
    }

    private void StartWaiting() => _waitingSince ??= _time.GetTimestamp();

    private void ForgetGone()
    {
        if (_restored.Count + _expected.Count == 0)
        {
            return;
        }

        var alive = _living().ToHashSet();
        var gone = _restored.Except(alive).ToList();
        gone.ForEach(holder => Replace(holder, []));
        _restored.ExceptWith(gone);
        _expected.IntersectWith(alive);
        _isDirty |= gone.Count > 0;
    }

    private void Retry()
    {
        lock (_lock)
        {
            _isRetryDue = false;
            if (_isDisposed)
            {
                return;
            }

            ForgetGone();
            if (_obstacles.Refresh() || _isDirty)
            {
                Apply();
            }

            RetrySoon();
        }
    }

    private void RetrySoon()
    {
        if (!_isRetryDue && !_isDisposed && (_isDirty || _obstacles.Any || _restored.Count > 0))
        {
            _isRetryDue = true;
            _retry.Change(RetryPeriod, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Stores the claims and puts them in force. Returns what the kernel refused, in which case the old ports stay.</summary>
    /// <param name="changed">Given when only the backends of these claims differ, so that all keep their states.</param>
    private Exception? Apply(IReadOnlyList<PortClaim>? changed = null)
    {
        ForgetGone();
        changed = _isDirty ? null : changed;
        _isDirty = _expected.Count > 0 && (_waitingSince is not { } since || _time.GetElapsedTime(since) < AdoptionTimeout);
        if (_isDirty)
        {
            RetrySoon();
            return null;
        }

        _expected.Clear();
        List<NodeProblem> problems = [];
        Exception? failure = null;
        try
        {
            _store?.Save(_claims, changed);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            problems.Add(Failure($"they cannot be recorded for the next start of the daemon: {e.Message}", isWarning: true));
        }

        try
        {
            problems.AddRange(Publish(changed is null ? _obstacles.Resolve(_claims) : _resolved!));
        }
        catch (Exception e) when (e is OverlayException or NetlinkException or LinuxException or ArgumentException or IOException)
        {
            failure = e;
            problems.Add(Failure($"the kernel did not take the latest change: {e.Message}", isWarning: false));
        }

        problems.Except(_reported).ToList().ForEach(problem => LogProblem(problem.Subject, problem.Text));
        _problems.Set("ports/claims", _reported = problems);
        RetrySoon();
        return failure;
    }

    private IEnumerable<NodeProblem> Publish(List<PortClaim> resolved, bool isLastTry = false)
    {
        try
        {
            if (resolved != _resolved)
            {
                Publishing?.Invoke(resolved.FindAll(claim => claim.IsPublished));
            }

            var takenOnIPv6 = _kernel.Publish([.. resolved.Where(claim => claim.IsPublished).Select(claim => claim.Port)]);
            _obstacles.Published(_resolved = resolved);
            _isDirty |= takenOnIPv6.Count > 0;
            return PortProblems.Of(resolved, takenOnIPv6);
        }
        catch (PortConflictException) when (!isLastTry)
        {
            // Somebody has bound a port since it was probed.
            return Publish(_obstacles.Resolve(_claims), isLastTry: true);
        }
    }

    private NodeProblem Failure(string text, bool isWarning)
    {
        _isDirty = true;
        return new NodeProblem
        {
            Kind = NodeProblem.Types.Area.Port,
            Subject = "published ports",
            Text = text,
            Remedy = "this is tried again every few seconds; the daemon's log on that node has more",
            AffectsAllTasks = true,
            IsWarning = isWarning,
        };
    }

    [LoggerMessage(3003, LogLevel.Warning, "{Subject}: {Text}")]
    private partial void LogProblem(string subject, string text);
}
