using SwarmNet.Perf;
using SwarmNet.Perf.Growth;
using SwarmNet.Perf.Growth.Subjects;

Subject[] subjects = [Services.Subject, Tasks.Subject, Peers.Subject, Entries.Subject];
int[] sizes = Smoke.Or<int[]>([10, 100, 1_000, 10_000, 100_000], [10, 100]);
if (args is not [string root, .. string[] words] || words.Except(subjects.Select(static subject => subject.Name)).Any())
{
    Console.Error.WriteLine($"usage: perf/run.sh growth [{string.Join("] [", subjects.Select(static subject => subject.Name))}]");
    return 2;
}

foreach (Subject subject in subjects.Where(subject => words.Length == 0 || words.Contains(subject.Name)))
{
    List<Curve> curves = [];
    foreach (Workload workload in subject.Workloads)
    {
        await workload.RunAsync(new Trial(workload.Name, sizes[0], [])); // compiles its code
        foreach (int count in sizes.Where(count => count <= workload.Largest))
        {
            if (curves.Exists(curve => curve.Workload == workload.Name && curve.Cost != Cost.Review && !curve.IsAffordable(count)))
            {
                break;
            }

            Console.Error.WriteLine($"{count} {subject.Name}: {workload.Name}");
            for (int round = Smoke.Or(count <= 1_000 ? 5 : 1, 1); round > 0; round--)
            {
                await workload.RunAsync(new Trial(workload.Name, count, curves));
            }
        }
    }

    Console.WriteLine(Report.Write(root, subject, sizes, curves));
}

return 0;
