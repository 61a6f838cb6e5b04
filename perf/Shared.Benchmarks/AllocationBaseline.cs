using System.Globalization;
using System.Reflection;
using BenchmarkDotNet.Columns;
using BenchmarkDotNet.Configs;
using BenchmarkDotNet.Diagnosers;
using BenchmarkDotNet.Filters;
using BenchmarkDotNet.Jobs;
using BenchmarkDotNet.Loggers;
using BenchmarkDotNet.Reports;
using BenchmarkDotNet.Running;
using BenchmarkDotNet.Toolchains.InProcess.Emit;

namespace SwarmNet.Perf;

/// <summary>
/// Compares the bytes that an assembly's benchmarks allocate per operation with a file of wanted figures: where it says 0, 0; elsewhere about a tenth
/// more at most. Times do not count, so a few operations in this process are enough.
/// </summary>
internal static class AllocationBaseline
{
    private const int Operations = 64;
    private const int Attempts = 6;

    // An operation that allocates this much is slow, and one run of it is exact enough.
    private const long LargeBytes = 1_000_000;

    /// <summary>Runs <c>--allocations FILE [--accept]</c> (accept: write what is measured into the file), or else the benchmarks that the arguments choose.</summary>
    /// <returns>Exit code.</returns>
    public static int Run(Assembly assembly, string[] args)
    {
        if (args is not ["--allocations", string file, .. string[] rest])
        {
            // One that throws ends neither the others nor the program.
            Summary[] summaries = [.. BenchmarkSwitcher.FromAssembly(assembly).Run(args)];
            return summaries.Any(static summary => summary.HasCriticalValidationErrors || summary.Reports.Any(static report => !report.Success)) ? 1 : 0;
        }

        SortedDictionary<string, long> wanted = Read(file);
        SortedDictionary<string, long> measured = Measure(assembly, wanted);
        string prefix = assembly.GetName().Name + ".";
        int wrong = 0;
        foreach ((string name, long bytes) in measured)
        {
            string verdict = !wanted.TryGetValue(name, out long limit) ? "is not in the file" : bytes > Allowed(limit) ? $"instead of {limit}" : "";
            wrong += verdict.Length > 0 ? 1 : 0;
            Console.WriteLine($"{name} {bytes} {verdict}".TrimEnd());
        }

        foreach (string name in wanted.Keys.Where(name => name.StartsWith(prefix, StringComparison.Ordinal) && !measured.ContainsKey(name)))
        {
            wrong++;
            Console.WriteLine($"{name} was not measured");
        }

        if (!rest.Contains("--accept"))
        {
            return wrong == 0 ? 0 : 1;
        }

        IEnumerable<KeyValuePair<string, long>> kept = wanted.Where(pair => !pair.Key.StartsWith(prefix, StringComparison.Ordinal));
        File.WriteAllLines(file, kept.Concat(measured).OrderBy(static pair => pair.Key, StringComparer.Ordinal).Select(static pair => $"{pair.Key} {pair.Value}"));
        return 0;
    }

    /// <summary>0 is exact; elsewhere buffers that grow in one run and not in another make a small difference.</summary>
    private static double Allowed(long limit) => limit == 0 ? 0 : (limit * 1.1) + 64;

    /// <summary>The counter includes other threads, which only ever add to it. So a figure above its limit is measured again.</summary>
    private static SortedDictionary<string, long> Measure(Assembly assembly, SortedDictionary<string, long> wanted)
    {
        var measured = new SortedDictionary<string, long>(StringComparer.Ordinal);
        MeasureSome(_ => true);
        for (int attempt = 1; attempt < Attempts && measured.Keys.Any(IsOver); attempt++)
        {
            MeasureSome(IsOver);
        }

        return measured;

        bool IsOver(string name) => wanted.TryGetValue(name, out long limit) && measured.GetValueOrDefault(name) > Allowed(limit);

        void MeasureSome(Func<string, bool> isChosen)
        {
            var small = Reports(assembly, Operations, one => isChosen(one) && wanted.GetValueOrDefault(one) < LargeBytes);
            var large = Reports(assembly, 1, one => isChosen(one) && wanted.GetValueOrDefault(one) >= LargeBytes);
            foreach (BenchmarkReport report in small.Concat(large))
            {
                string name = NameOf(report.BenchmarkCase);
                long bytes = report.GcStats.GetBytesAllocatedPerOperation(report.BenchmarkCase)
                    ?? throw new InvalidOperationException($"{name} was not measured");
                measured[name] = Math.Min(bytes, measured.GetValueOrDefault(name, bytes));
            }
        }
    }

    private static IEnumerable<BenchmarkReport> Reports(Assembly assembly, int operations, Func<string, bool> isChosen)
    {
        Job job = Job.Default.WithToolchain(InProcessEmitToolchain.Instance).WithWarmupCount(1).WithIterationCount(1)
            .WithInvocationCount(operations).WithUnrollFactor(1);
        IConfig config = ManualConfig.CreateEmpty().AddJob(job).AddDiagnoser(MemoryDiagnoser.Default)
            .AddFilter(new SimpleFilter(benchmark => isChosen(NameOf(benchmark))))
            .AddColumnProvider(DefaultColumnProviders.Instance).AddLogger(NullLogger.Instance).WithOptions(ConfigOptions.DisableLogFile);
        return BenchmarkRunner.Run(assembly, config).SelectMany(static summary => summary.Reports);
    }

    private static string NameOf(BenchmarkCase benchmark)
    {
        Type type = benchmark.Descriptor.Type;
        string parameters = benchmark.HasParameters ? "[" + benchmark.Parameters.PrintInfo + "]" : "";
        return $"{type.Assembly.GetName().Name}.{type.Name}.{benchmark.Descriptor.WorkloadMethod.Name}{parameters}";
    }

    private static SortedDictionary<string, long> Read(string file)
    {
        var wanted = new SortedDictionary<string, long>(StringComparer.Ordinal);
        foreach (string line in File.Exists(file) ? File.ReadAllLines(file) : [])
        {
            int blank = line.LastIndexOf(' ');
            wanted.Add(line[..blank], long.Parse(line[(blank + 1)..], CultureInfo.InvariantCulture));
        }

        return wanted;
    }
}
