using OpenTelemetry.Metrics;

namespace SwarmNet.Features.Metrics;

/// <summary>
/// The SDK never frees the place of a cumulative series that has ended, so containers that come and go use up any limit. Its provider is then replaced, and
/// what it had added up begins at 0, as after a restart. Thread-safe.
/// </summary>
internal sealed class RenewedProvider : IDisposable
{
    // Where the living series alone are too many, a new provider does not help.
    private const long RestMilliseconds = 10 * 60_000;

    private readonly Lock _lock = new();
    private readonly Func<RenewedProvider, MeterProvider> _make;
    private long _restsUntil;

    public RenewedProvider(Func<RenewedProvider, MeterProvider> make) => (_make, Current) = (make, make(this));

    public MeterProvider Current { get; private set; }

    /// <summary>To be called after an overflow, and not by the provider's own thread. False when it is too early.</summary>
    public bool TryRenew()
    {
        lock (_lock)
        {
            if (Environment.TickCount64 < _restsUntil)
            {
                return false;
            }

            using var old = Current;
            (_restsUntil, Current) = (Environment.TickCount64 + RestMilliseconds, _make(this));
            return true;
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _restsUntil = long.MaxValue;
            Current.Dispose();
        }
    }
}
