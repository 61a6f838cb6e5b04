using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using SwarmNet.Ca;

namespace SwarmNet.Agent.Session;

/// <summary>Keeps this node's certificate fresh: by its age, and when a manager asks for it.</summary>
internal sealed partial class CertificateRenewer(
    NodeSecurity security, IRenewalGate? gate, Func<IReadOnlyList<string>> managers, TimeProvider time, Random random, ILogger logger)
{
    private static readonly TimeSpan s_askedPause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_retryBase = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_retryMax = TimeSpan.FromHours(1);

    // An earlier request that is served late replaces the certificate that this one waits for.
    private static readonly TimeSpan s_renewalTimeout = TimeSpan.FromMinutes(1);

    // Timers do not reach as far as certificates live.
    private static readonly TimeSpan s_longestWait = TimeSpan.FromDays(1);

    private readonly CaClient _client = new(time, random);
    private readonly Channel<bool> _asked = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private bool IsEarly => security.Certificate.NotBefore > time.GetUtcNow() || security.Certificate.Root.NotBefore > time.GetUtcNow();

    /// <summary>A manager wants this node to renew now.</summary>
    public void Ask() => _asked.Writer.TryWrite(true);

    /// <summary>
    /// Renews now if the certificate is in its last tenth or has expired: timers stand still while a host is suspended. Also if it was
    /// issued by a clock that was ahead.
    /// </summary>
    public void LookAtClock()
    {
        var certificate = security.Certificate;
        if (certificate.NotAfter - time.GetUtcNow() < (certificate.NotAfter - certificate.NotBefore) / 10 || IsEarly)
        {
            Ask();
        }
    }

    /// <summary>Renews until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var least = TimeSpan.Zero;
        while (true)
        {
            await WaitAsync(security.Certificate, least, cancellationToken);
            await RenewAsync(cancellationToken);

            // A short certificate that begins in the past may be due as it comes.
            least = (security.Certificate.NotAfter - time.GetUtcNow()) / 2;
        }
    }

    private async Task WaitAsync(NodeCertificate certificate, TimeSpan least, CancellationToken cancellationToken)
    {
        TimeSpan delay;
        lock (random)
        {
            delay = RenewalSchedule.Delay(certificate.NotBefore, certificate.NotAfter, time.GetUtcNow(), random);
        }

        var moment = time.GetUtcNow() + (delay > least ? delay : least);
        while (moment - time.GetUtcNow() is var left && left > TimeSpan.Zero)
        {
            using var timer = new CancellationTokenSource(left < s_longestWait ? left : s_longestWait, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellationToken);
            try
            {
                await _asked.Reader.ReadAsync(either.Token);
                await Task.Delay(s_askedPause, time, cancellationToken);
                return;
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
            }
        }
    }

    private async Task RenewAsync(CancellationToken cancellationToken)
    {
        for (var failures = 0; ; failures++)
        {
            try
            {
                await RenewOnceAsync(cancellationToken);
                return;
            }
            catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
            {
                NotRenewed(logger, failure.Message);
                await Task.Delay(RetryPause(failures), time, cancellationToken);
            }
        }
    }

    private async Task RenewOnceAsync(CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(s_renewalTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        gate?.BeginRenewal();
        try
        {
            var (addresses, current) = (managers(), security.Certificate);
            var renewed = addresses.Count > 0
                ? await _client.RenewAsync(current, addresses, either.Token)
                : throw new CaException("no manager is known");
            if (gate?.Accept(renewed.Identity.NodeRole) == false)
            {
                Ask();
                return;
            }

            // What was asked until now is about the old certificate. The next session asks again if this one is not right either.
            _asked.Reader.TryRead(out _);

            // The root may have changed meanwhile.
            security.Update(latest => latest.Root == current.Root ? renewed : renewed.WithRoot(latest.Root));
            Renewed(logger, renewed.NotAfter);
        }
        finally
        {
            gate?.EndRenewal();
        }
    }

    private TimeSpan RetryPause(int failures)
    {
        // The less time is left, the more often; with none the node is cut off until it succeeds.
        var left = IsEarly ? TimeSpan.Zero : security.Certificate.NotAfter - time.GetUtcNow();
        var most = Math.Clamp(left.Ticks / 100, s_retryBase.Ticks, s_retryMax.Ticks);
        var limit = TimeSpan.FromTicks(Math.Min(s_retryBase.Ticks << Math.Min(failures, 16), most));
        lock (random)
        {
            return s_retryBase + (limit * random.NextDouble());
        }
    }

    [LoggerMessage(4203, LogLevel.Information, "The node's certificate was renewed; the new one ends at {NotAfter:u}.")]
    private static partial void Renewed(ILogger logger, DateTimeOffset notAfter);

    [LoggerMessage(4204, LogLevel.Warning, "The node's certificate could not be renewed: {Reason}")]
    private static partial void NotRenewed(ILogger logger, string reason);
}
