using System.Reflection;
using System.Threading.Channels;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Tests;
using SwarmNet.Engine.Volumes;
using SwarmNet.Features.Volumes;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Volumes;

/// <summary>A command that creates a volume returns when the managers know of it.</summary>
[TestFixture]
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class VolumeReporterTests : IDisposable
{
    private static readonly Dictionary<string, string> s_none = [];

    private readonly TemporaryFolder _folder = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly Manager.Dispatcher.ManualTime _time = new();
    private readonly Catalog _catalog = new();
    private readonly VolumeStore _store;
    private readonly VolumeReporter _reporter;
    private readonly Task _running;

    public VolumeReporterTests()
    {
        _store = new VolumeStore(_folder["volumes"], _time, NullLogger.Instance);
        _reporter = new VolumeReporter(_store, DispatchProxy.Create<IContainerEngine, PatchRig.NoContainers>(), TimeProvider.System);
        _running = _reporter.RunAsync(null!, _stopping.Token);
    }

    public void Dispose()
    {
        _stopping.Cancel();
        _stopping.Dispose();
        _folder.Dispose();
    }

    [Test]
    public async Task A_report_that_was_listed_earlier_does_not_end_the_wait()
    {
        _ = _reporter.RunSessionAsync(_catalog, _catalog, _stopping.Token);
        var (_, first) = await _catalog.NextAsync();
        var creating = CreateAsync("data");
        first.SetResult(new());

        var (report, second) = await _catalog.NextAsync();
        Assert.That((creating.IsCompleted, report.Local.Single()), Is.EqualTo((false, "data")));
        second.SetResult(new());
        await Task.WhenAll(creating, _reporter.JoinedAsync()).WaitAsync(TimeSpan.FromMinutes(1));
    }

    [Test]
    public async Task A_volume_that_is_created_between_two_sessions_waits_for_the_next()
    {
        var creating = CreateAsync("data");
        _ = _reporter.RunSessionAsync(_catalog, _catalog, _stopping.Token);
        var (_, answer) = await _catalog.NextAsync();
        Assert.That(creating.IsCompleted, Is.False);
        answer.SetResult(new());
        await creating.WaitAsync(TimeSpan.FromMinutes(1));
    }

    [Test]
    public async Task A_command_does_not_wait_for_the_pause_between_two_reports()
    {
        var store = new VolumeStore(_folder["others"], _time, NullLogger.Instance);
        var reporter = new VolumeReporter(store, DispatchProxy.Create<IContainerEngine, PatchRig.NoContainers>(), _time);
        _ = reporter.RunAsync(null!, _stopping.Token);
        _ = reporter.RunSessionAsync(_catalog, _catalog, _stopping.Token);
        (await _catalog.NextAsync()).Answer.SetResult(new());

        var creating = store.Unreported.WaitAsync([store.Create("data", s_none, s_none).Name], CancellationToken.None);
        (await _catalog.NextAsync()).Answer.SetResult(new());

        await creating.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.That(reporter.IsReportDue, Is.False);
    }

    [Test]
    public async Task A_node_that_is_cut_off_waits_once()
    {
        var creating = CreateAsync("data");
        _time.Advance(UnreportedVolumes.Timeout);
        await creating.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.That(CreateAsync("more").IsCompletedSuccessfully);

        _store.Unreported.BeginReport()();
        Assert.That(CreateAsync("again").IsCompleted, Is.False);
    }

    [Test]
    public async Task Nobody_waits_for_a_leader_without_a_catalog()
    {
        var creating = CreateAsync("data");
        var session = _reporter.RunSessionAsync(_catalog, _catalog, _stopping.Token);
        (await _catalog.NextAsync()).Answer.SetException(new RpcException(new Status(StatusCode.Unimplemented, "")));
        Assert.That(() => session, Throws.TypeOf<RpcException>());
        await Task.WhenAll(creating, _reporter.JoinedAsync()).WaitAsync(TimeSpan.FromMinutes(1));
        Assert.That(CreateAsync("more").IsCompletedSuccessfully);
    }

    [Test]
    public async Task Nobody_waits_for_an_anonymous_volume_or_outside_a_swarm()
    {
        Assert.That(CreateAsync("").IsCompletedSuccessfully);
        await _stopping.CancelAsync();
        await _running;
        Assert.That(CreateAsync("data").IsCompletedSuccessfully);
    }

    [Test]
    public void A_long_series_of_volumes_is_not_held_to_the_rate_of_reports()
    {
        var waits = Enumerable.Range(0, 30).Select(number => CreateAsync($"data{number}")).ToList();
        Assert.That(waits.Count(wait => !wait.IsCompleted), Is.EqualTo(UnreportedVolumes.Burst));
    }

    [Test]
    public async Task An_order_and_a_users_removal_are_reported_once_each()
    {
        var stamp = Stamps.First("data").In(VolumeStamp.Types.State.Arriving);
        _store.Create("data", s_none, s_none);
        _store.Create("other", s_none, s_none);
        _store.Stamps.Write("data", stamp);
        var order = new VolumeOrder
        {
            Volume = "data",
            Action = VolumeOrder.Types.Action.Remove,
            ExpectedId = stamp.Id,
            ExpectedState = stamp.State,
        };
        _ = _reporter.RunSessionAsync(_catalog, _catalog, _stopping.Token);
        Assert.That(await ReportAsync(), Is.EquivalentTo(["data", "other"]));
        _reporter.Use(new Node { VolumeOrders = { order } });
        var ofOrder = await _catalog.NextAsync();
        Assert.That(ofOrder.Report.Local, Is.EqualTo(["other"]));

        // While the reporter waits for its answer, a needless report would stay due.
        _reporter.Use(new Node());
        Assert.That(_reporter.IsReportDue, Is.False);
        ofOrder.Answer.SetResult(new());
        _store.Remove("other");
        Assert.That(await ReportAsync(), Is.Empty);

        async Task<string[]> ReportAsync()
        {
            var (report, answer) = await _catalog.NextAsync();
            answer.SetResult(new());
            return [.. report.Local];
        }
    }

    [Test]
    public async Task A_report_that_is_cut_short_has_what_the_leader_waits_for()
    {
        foreach (var number in Enumerable.Range(0, VolumeCatalogService.MaxVolumes + 10))
        {
            Directory.CreateDirectory(_folder[$"volumes/v{number:D4}/_data"]);
        }

        var seal = new VolumeOrder { Volume = "v1009", Stamp = Stamps.First("v1009").In(VolumeStamp.Types.State.Sealed) };
        _reporter.Use(new Node { VolumeOrders = { seal, new VolumeOrder { Volume = "gone" } } });
        _store.Users.Hold(this, ["v1008"], isTask: true);
        _ = _reporter.RunSessionAsync(_catalog, _catalog, _stopping.Token);
        var (report, _) = await _catalog.NextAsync();
        Assert.That((report.IsPartial, report.Stamps["v1009"].State), Is.EqualTo((true, VolumeStamp.Types.State.Sealed)));
        Assert.That((report.Local.Contains("v1008"), report.Absent.Single()), Is.EqualTo((true, "gone")));
    }

    private Task CreateAsync(string name) =>
        _store.Unreported.WaitAsync([_store.Create(name, s_none, s_none).Name], CancellationToken.None);

    /// <summary>A leader whose answers the test gives.</summary>
    private sealed class Catalog() : ChannelBase("leader")
    {
        private readonly Channel<(ReportVolumesRequest, TaskCompletionSource<ReportVolumesResponse>)> _calls =
            Channel.CreateUnbounded<(ReportVolumesRequest, TaskCompletionSource<ReportVolumesResponse>)>();

        public Task<(ReportVolumesRequest Report, TaskCompletionSource<ReportVolumesResponse> Answer)> NextAsync() =>
            _calls.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1));

        public override CallInvoker CreateCallInvoker() => new Invoker(this);

        private sealed class Invoker(Catalog catalog) : CallInvoker
        {
            public override AsyncUnaryCall<TOut> AsyncUnaryCall<TIn, TOut>(
                Method<TIn, TOut> method, string? host, CallOptions options, TIn request)
            {
                var answer = new TaskCompletionSource<ReportVolumesResponse>();
                catalog._calls.Writer.TryWrite(((ReportVolumesRequest)(object)request, answer));
                return new((Task<TOut>)(object)answer.Task, Task.FromResult(new Metadata()), () => default, () => [], () => { });
            }

            public override TOut BlockingUnaryCall<TIn, TOut>(Method<TIn, TOut> method, string? host, CallOptions options, TIn request) =>
                throw new NotSupportedException();

            public override AsyncServerStreamingCall<TOut> AsyncServerStreamingCall<TIn, TOut>(
                Method<TIn, TOut> method, string? host, CallOptions options, TIn request) => throw new NotSupportedException();

            public override AsyncClientStreamingCall<TIn, TOut> AsyncClientStreamingCall<TIn, TOut>(
                Method<TIn, TOut> method, string? host, CallOptions options) => throw new NotSupportedException();

            public override AsyncDuplexStreamingCall<TIn, TOut> AsyncDuplexStreamingCall<TIn, TOut>(
                Method<TIn, TOut> method, string? host, CallOptions options) => throw new NotSupportedException();
        }
    }
}
