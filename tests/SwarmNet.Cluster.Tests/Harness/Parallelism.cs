// Labs share nothing but the processors, and mostly wait: for heartbeats, elections, tasks that stop. Fixtures that measure, attack with signals or
// look at the whole machine are marked [NonParallelizable]: they run one by one, after the others.
[assembly: LevelOfParallelism(5)]
[assembly: SwarmNet.Cluster.Tests.ReportProgress]
