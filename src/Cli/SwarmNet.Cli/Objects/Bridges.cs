// BRIDGE: the whole file serves SlotCheck and ServiceJudge, which read the trackers' objects by string.
using System.Text.Json;
using Docker.DotNet.Models;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Objects;

internal static class Bridges
{
    extension(TaskResponse? task)
    {
        public Json At(params string[] path) => Walk(task, path);

        public string Text(params string[] path) => Walk(task, path).Text();

        public long Number(params string[] path) => Walk(task, path).Number();
    }

    extension(EngineService? service)
    {
        public bool Exists => service is not null;

        public Json At(params string[] path) => Walk(service, path);

        public string Text(params string[] path) => Walk(service, path).Text();

        public long Number(params string[] path) => Walk(service, path).Number();
    }

    internal static Json Walk(object? value, params string[] path) => value is null ? Json.Absent : path.Aggregate(
        new Json(JsonSerializer.SerializeToElement(value, TypedReading.Options.GetTypeInfo(value.GetType()))), (json, name) => json.At(name));
}
