using System.Text.Json;
using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Json;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>What a container uses, as <c>GET /containers/{id}/stats</c> tells it: now, and for the processor a moment before.</summary>
internal static class StatsJson
{
    private static readonly string[] _counters = ["bytes", "packets", "errors", "dropped"];

    public static void Write(Utf8JsonWriter json, ContainerRecord container, (DateTimeOffset Time, ContainerStats Stats) now, (DateTimeOffset Time, ContainerStats Stats)? before)
    {
        var stats = now.Stats;
        json.WriteString("read", now.Time);
        json.WriteString("preread", before?.Time ?? DateTimeOffset.MinValue);
        json.WriteStartObject("pids_stats");
        json.WriteNumber("current", stats.Pids);
        json.WriteEndObject();
        json.WriteStartObject("blkio_stats");
        json.WriteStartArray("io_service_bytes_recursive");
        WriteDisk(json, "read", stats.ReadBytes);
        WriteDisk(json, "write", stats.WrittenBytes);
        json.WriteEndArray();
        json.WriteEndObject();
        json.WriteNumber("num_procs", 0);
        json.WriteStartObject("storage_stats");
        json.WriteEndObject();
        WriteProcessor(json, "cpu_stats", stats);
        WriteProcessor(json, "precpu_stats", before?.Stats ?? new ContainerStats());
        json.WriteStartObject("memory_stats");
        json.WriteNumber("usage", stats.MemoryBytes);
        json.WriteStartObject("stats");
        json.WriteNumber("inactive_file", stats.InactiveFileBytes);
        json.WriteNumber("total_inactive_file", stats.InactiveFileBytes);
        json.WriteEndObject();
        var isStopped = stats is { Pids: 0, CpuNanoseconds: 0 };
        json.WriteNumber("limit", stats.MemoryLimitBytes > 0 || isStopped ? stats.MemoryLimitBytes : MachineFacts.MemoryBytes);
        json.WriteEndObject();
        json.WriteString("name", "/" + container.Name);
        json.WriteString("id", container.Id);
        json.WriteStartObject("networks");
        foreach (var (name, (received, sent)) in stats.Interfaces)
        {
            json.WriteStartObject(name);
            for (var i = 0; i < _counters.Length; i++)
            {
                json.WriteNumber("rx_" + _counters[i], received[i]);
                json.WriteNumber("tx_" + _counters[i], sent[i]);
            }

            json.WriteEndObject();
        }

        json.WriteEndObject();
    }

    private static void WriteDisk(Utf8JsonWriter json, string operation, long bytes)
    {
        json.WriteStartObject();
        json.WriteNumber("major", 0);
        json.WriteNumber("minor", 0);
        json.WriteString("op", operation);
        json.WriteNumber("value", bytes);
        json.WriteEndObject();
    }

    private static void WriteProcessor(Utf8JsonWriter json, string name, ContainerStats stats)
    {
        json.WriteStartObject(name);
        json.WriteStartObject("cpu_usage");
        json.WriteNumber("total_usage", stats.CpuNanoseconds);
        json.ListIfAny("percpu_usage", stats.NanosecondsPerCpu, static (json, time) => json.WriteNumberValue(time));
        json.WriteEndObject();
        json.NumberIfAny("system_cpu_usage", stats.MachineNanoseconds);
        json.NumberIfAny("online_cpus", stats.MachineNanoseconds > 0 ? Environment.ProcessorCount : 0L);
        json.WriteEndObject();
    }
}
