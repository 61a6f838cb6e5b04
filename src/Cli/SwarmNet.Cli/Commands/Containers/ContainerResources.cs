using System.Text.Json.Nodes;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose.Notation;

namespace SwarmNet.Cli.Commands;

/// <summary>What a container may use, as <c>run</c>, <c>create</c> and <c>update</c> say it.</summary>
internal static class ContainerResources
{
    public static JsonObject Build(FlagSet flags)
    {
        return new JsonObject()
            .With("BlkioWeight", Int("blkio-weight"))
            .With("CpuPeriod", Int("cpu-period"))
            .With("CpuQuota", Int("cpu-quota"))
            .With("CpuShares", Int("cpu-shares"))
            .With("CpusetCpus", flags.Text("cpuset-cpus"))
            .With("CpusetMems", flags.Text("cpuset-mems"))
            .With("Memory", Bytes("memory"))
            .With("MemoryReservation", Bytes("memory-reservation"))
            .With("MemorySwap", Bytes("memory-swap"))
            .With("NanoCpus", flags.Changed("cpus") ? Quantity.NanoCpus(flags.Text("cpus")) : null)
            .With("PidsLimit", Int("pids-limit"));

        long? Int(string flag) => flags.Changed(flag) ? flags.Int(flag) : null;

        long? Bytes(string flag) => flags.Changed(flag) ? Quantity.Swap(flags.Text(flag)) : null;
    }
}
