using SharpFuzz;

// TARGET: under afl-fuzz. TARGET FILE...: plays inputs again.
Action<byte[]> target = args[0] switch
{
    "Compose" => input => SwarmNet.Compose.Tests.Invariants.Check(input),
    "Dns" => SwarmNet.Dns.Tests.Core.Invariants.Check,
    "Gossip" => SwarmNet.Gossip.Tests.Invariants.Check,
    var other => throw new ArgumentException($"There is no target {other}."),
};
if (args.Length == 1)
{
    Fuzzer.OutOfProcess.Run(stream =>
    {
        using var input = new MemoryStream();
        stream.CopyTo(input);
        target(input.ToArray());
    });
}

foreach (var file in args[1..])
{
    try
    {
        target(File.ReadAllBytes(file));
    }
    catch (Exception error)
    {
        Console.WriteLine($"{file}: {error}");
        Environment.ExitCode = 1;
    }
}
