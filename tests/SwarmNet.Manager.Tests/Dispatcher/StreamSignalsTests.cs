using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Dispatcher;

public sealed class StreamSignalsTests
{
    private static readonly TaskState[] s_states =
        [TaskState.Pending, TaskState.Assigned, TaskState.Starting, TaskState.Running, TaskState.Failed];

    [Test]
    public void A_change_wakes_only_the_streams_that_it_concerns()
    {
        var swarm = new Swarm(100);
        for (var i = 0; i < 100; i++)
        {
            swarm.Put(TaskOf($"t{i}", $"n{i}", $"net{i / 5}", i < 2 ? "late" : null));
        }

        Assert.That(swarm.Put(AssignmentSetTests.Service("db", "net3")), Is.EqualTo(5));
        Assert.That(swarm.Put(AssignmentSetTests.Service("alone", "unused")), Is.Zero);
        Assert.That(swarm.Put(Secret("other")), Is.Zero);
        Assert.That(swarm.Put(new Config { Id = "config" }), Is.Zero);
        Assert.That(swarm.Put(Secret("late")), Is.EqualTo(2));
        Assert.That(swarm.Put(new SwarmTask(swarm.View.Tasks.Get("t9")) { Status = { State = TaskState.Running } }), Is.Zero);
        Assert.That(swarm.Put(new SwarmTask(swarm.View.Tasks.Get("t9")) { DesiredState = TaskState.Shutdown }), Is.EqualTo(1));
    }

    [Test]
    public void No_stream_sleeps_through_a_change_that_it_would_send()
    {
        var (random, swarm) = (new Random(TestSeed.Next()), new Swarm(4));
        for (var step = 0; step < 3000; step++)
        {
            var (name, network) = ($"{random.Next(8)}", $"net{random.Next(3)}");
            var task = swarm.View.Tasks.Get(name)?.Clone() ?? TaskOf(name, $"n{random.Next(4)}", network, $"file{random.Next(8)}");
            task.Status.State = (TaskState)Math.Max((int)task.Status.State, (int)s_states[random.Next(s_states.Length)]);
            task.DesiredState = random.Next(8) == 0 ? TaskState.Shutdown : task.DesiredState;
            IMessage value = random.Next(4) switch
            {
                0 => AssignmentSetTests.Service($"s{name}", network, $"alias{random.Next(2)}"),
                1 => Secret($"file{name}"),
                _ => task,
            };
            swarm.Put(value, isRemoved: random.Next(4) == 0);
            Assert.That(swarm.Unsent(), Is.Empty, $"step {step}");
        }
    }

    [Test]
    public void On_a_large_network_names_go_at_once_to_the_nodes_with_the_latest_tasks_and_together_to_the_others()
    {
        var swarm = OnOneNetwork(100);
        swarm.Put(TaskOf("t-again", "n3", "net", null));
        for (var round = 0; round < 2; round++)
        {
            for (var i = 0; i < 10; i++)
            {
                swarm.Put(AssignmentSetTests.Service($"s{round}-{i}", "net"));
                Assert.That(swarm.Sent.Keys, Has.Count.EqualTo(PacedTopics.PromptStreams).And.Contain("n3").And.Contain("n99"));
                Assert.That(swarm.Pass(PacedTopics.MaxDelay / 20), Is.Zero);
            }

            swarm.Pass(PacedTopics.MaxDelay / 2);
            Assert.That(swarm.Sent, Has.Count.EqualTo(100 - PacedTopics.PromptStreams), "the delay counts from the first change");
            Assert.That(swarm.Unsent(), Is.Empty);
        }
    }

    [Test]
    public void A_new_task_comes_with_the_names_that_were_held_back()
    {
        var swarm = OnOneNetwork(100);
        swarm.Put(AssignmentSetTests.Service("db", "net"));
        Assert.That(swarm.Sent, Does.Not.ContainKey("n0"));

        swarm.Put(TaskOf("t-new", "n0", "net", null));
        Assert.That(swarm.Sent["n0"].Changes, Has.Count.EqualTo(1));
        Assert.That(swarm.Sent["n0"].ServiceNames["net"].Names, Is.EqualTo(["db"]));
    }

    [Test]
    public void The_names_of_a_project_are_never_held_back()
    {
        var service = AssignmentSetTests.Service("shop_db", "net", "db");
        service.Spec.Annotations.Labels[KnownLabels.ProjectGroup.Name] = "db";
        service.Spec.Annotations.Labels[StoreView.StackLabel] = "shop";
        var swarm = OnOneNetwork(100);
        Assert.That(swarm.Put(service), Is.EqualTo(100));
        Assert.That(swarm.Put(service, isRemoved: true), Is.EqualTo(100));
    }

    private static Swarm OnOneNetwork(int nodes)
    {
        var swarm = new Swarm(nodes);
        for (var i = 0; i < nodes; i++)
        {
            swarm.Put(TaskOf($"t{i}", $"n{i}", "net", null));
        }

        return swarm;
    }

    private static Secret Secret(string id) => new() { Id = id, Spec = new SecretSpec { Data = ByteString.CopyFromUtf8("x") } };

    private static SwarmTask TaskOf(string id, string nodeId, string net, string? secret) => AssignmentSetTests.On(net, new SwarmTask
    {
        Id = id,
        NodeId = nodeId,
        DesiredState = TaskState.Running,
        Status = new TaskStatus { State = id[0] == 't' ? TaskState.Assigned : TaskState.Pending },
        Spec = new TaskSpec { Container = secret is null ? null : new() { Secrets = { new SecretReference { SecretId = secret } } } },
    });

    /// <summary>A stream for each node, which looks when it is woken, as the dispatcher's do.</summary>
    private sealed class Swarm
    {
        private readonly ManualTime _time = new();
        private readonly StreamSignals _signals;
        private readonly List<(AssignmentSet Set, NodeSignals.Signal Signal)> _streams;

        public Swarm(int nodes)
        {
            _signals = new(new SessionTable(), _time, NullLogger.Instance);
            _streams = [.. Enumerable.Range(0, nodes).Select(i => (new AssignmentSet($"n{i}"), _signals.Assignments.Subscribe($"n{i}")))];
            _streams.ForEach(stream => stream.Set.Next(View));
        }

        public StoreView View { get; private set; } = StoreView.Empty;

        /// <summary>The messages of the last step, by node.</summary>
        public Dictionary<string, AssignmentsMessage> Sent { get; } = [];

        /// <summary>Returns how many streams woke up.</summary>
        public int Put(IMessage value, bool isRemoved = false)
        {
            var change = new StoreEvent(StoreEventKind.Updated, View.Get(value), isRemoved ? null : value);
            View = isRemoved ? View.Remove(value) : View.Set(value);
            if (change.Subject is not null && StreamSignals.Wants(change))
            {
                _signals.Route(change);
            }

            return Look();
        }

        /// <summary>Returns how many streams woke up.</summary>
        public int Pass(TimeSpan time)
        {
            _time.Advance(time);
            return Look();
        }

        public IEnumerable<AssignmentsMessage> Unsent() => _streams.Select(stream => stream.Set.Next(View)).OfType<AssignmentsMessage>();

        private int Look()
        {
            Sent.Clear();
            var woken = _streams.FindAll(stream => stream.Signal.TryTake());
            foreach (var (set, signal) in woken)
            {
                if (set.Next(View) is { } message)
                {
                    Sent[signal.NodeId] = message;
                }

                signal.Follow(set.Topics);
            }

            return woken.Count;
        }
    }
}
