using System.Text.Json;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;
using SwarmNet.EngineApi.Json;

namespace SwarmNet.EngineApi.Events;

/// <summary>Something that happened, as <c>GET /events</c> tells it.</summary>
/// <param name="Type">Kind of object, for example <c>service</c>.</param>
/// <param name="Action">What happened to it, for example <c>update</c>.</param>
/// <param name="ActorId">The object's id.</param>
/// <param name="Attributes">The object's name and what changed.</param>
/// <param name="Scope"><c>swarm</c> or <c>local</c>.</param>
/// <param name="Time">When.</param>
public sealed record EngineEvent(
    string Type, string Action, string ActorId, IReadOnlyDictionary<string, string> Attributes, string Scope, Timestamp Time)
{
    /// <summary>A container's, with its labels as Docker has them.</summary>
    public static EngineEvent Of(ContainerEvent happened, DateTimeOffset time)
    {
        var attributes = new Dictionary<string, string>(happened.Container.Labels) { ["image"] = happened.Container.Image, ["name"] = happened.Container.Name };
        if (happened.Detail is { } detail)
        {
            attributes[detail.Key] = detail.Value;
        }

        foreach (var (name, value) in happened.MoreDetails)
        {
            attributes[name] = value;
        }

        return new EngineEvent("container", happened.Action, happened.Container.Id, attributes, "local", Timestamp.FromDateTimeOffset(time));
    }

    /// <summary>An image's.</summary>
    public static EngineEvent Of(ImageEvent happened, DateTimeOffset time) => new(
        "image", happened.Action, happened.Id, new Dictionary<string, string> { ["name"] = happened.Name }, "local", Timestamp.FromDateTimeOffset(time));

    /// <summary>An image's, with its labels if it still exists.</summary>
    public static EngineEvent Of(ImageEvent happened, ImageRecord? image, DateTimeOffset time) => Of(happened, time) with
    {
        Attributes = new Dictionary<string, string>(happened.Labels ?? image?.Config.Config?.Labels ?? new Dictionary<string, string>())
        {
            ["name"] = happened.Name,
        },
    };

    /// <summary>A container's, after those of its networks and volumes when it starts or exits.</summary>
    public static IEnumerable<EngineEvent> AllOf(ContainerEvent happened, DateTimeOffset time)
    {
        var (container, own) = (happened.Container, Of(happened, time));
        if (happened.Action is not ("start" or "die"))
        {
            return [own];
        }

        var isStart = happened.Action == "start";
        var networks = container.Endpoints.Select(end => OfEndpoint(isStart ? "connect" : "disconnect", container, end, time));
        var seconds = (long)(container.FinishedAt - container.StartedAt).GetValueOrDefault().TotalSeconds;
        return [.. networks, .. OfVolumes(isStart, container, time), isStart ? own : own.With(("execDuration", $"{seconds}"))];
    }

    /// <summary>The daemon's, when it has read its configuration again.</summary>
    public static EngineEvent OfReload(EngineInfo engine, DateTimeOffset time) => Local("daemon", "reload", engine.Id, time).With(
        ("name", engine.Hostname), ("debug", engine.IsDebug() ? "true" : "false"),
        ("labels", JsonList(engine.Labels())));

    /// <summary>The same, with the settings of images and containers that Docker reports too.</summary>
    public static EngineEvent OfReload(
        EngineInfo engine, RegistryOptions registries, IEnumerable<(string Name, string Value)> settings, DateTimeOffset time) =>
        OfReload(engine, time).With(
        [
            ("allow-nondistributable-artifacts", "[]"),
            ("default-runtime", engine.DefaultRuntime ?? engine.RuntimeName),
            ("insecure-registries", JsonList(registries.InsecureRegistries)),
            ("live-restore", "true"),
            ("max-concurrent-downloads", $"{registries.MaxConcurrentDownloads}"),
            ("max-concurrent-uploads", $"{registries.MaxConcurrentUploads}"),
            ("registry-mirrors", JsonList(registries.Mirrors.Select(mirror => mirror.AbsoluteUri))),
            ("runtimes", string.Join(' ', engine.AllRuntimes.Select(runtime => $"{runtime.Key}:{runtime.Value}"))),
            .. settings,
        ]);

    /// <summary>A managed plugin's.</summary>
    public static EngineEvent OfPlugin(string action, string id, string name, DateTimeOffset time) =>
        Local("plugin", action, id, time).With(("name", name));

    /// <summary>A plugin's volume's.</summary>
    public static EngineEvent OfVolume(string action, string name, string driver, DateTimeOffset time) =>
        Local("volume", action, name, time).With(("driver", driver));

    /// <summary>A local volume's.</summary>
    public static EngineEvent OfVolume(string action, string name, DateTimeOffset time) =>
        Local("volume", action, name, time).With(("driver", "local"));

    /// <summary>A <c>mount</c> or an <c>unmount</c> for each volume of a container.</summary>
    internal static IEnumerable<EngineEvent> OfVolumes(bool isMount, ContainerRecord container, DateTimeOffset time) =>
        container.MountPoints.Where(mount => mount.Volume.Length > 0).Select(mount => isMount
            ? OfVolume("mount", mount.Volume, mount.Driver ?? "local", time).With(
                ("container", container.Id), ("destination", Runtime.ContainerJson.CleanPath(mount.Destination)), ("propagation", ""),
                ("read/write", mount.IsReadOnly ? "false" : "true"))
            : OfVolume("unmount", mount.Volume, mount.Driver ?? "local", time).With(("container", container.Id)));

    internal static EngineEvent OfEndpoint(string action, ContainerRecord container, ContainerEndpoint end, DateTimeOffset time)
    {
        var type = end.Network == "host" ? "host" : end.Network == "none" ? "null"
            : end.Lease is not null || container.Config.Owner.Length > 0 ? "overlay" : "bridge";
        return Local("network", action, end.NetworkId, time).With(("container", container.Id), ("name", end.Network), ("type", type));
    }

    internal static EngineEvent Local(string type, string action, string id, DateTimeOffset time) =>
        new(type, action, id, new Dictionary<string, string>(), "local", Timestamp.FromDateTimeOffset(time));

    internal EngineEvent With(params ReadOnlySpan<(string Name, string Value)> details)
    {
        var attributes = new Dictionary<string, string>(Attributes);
        foreach (var (name, value) in details)
        {
            attributes[name] = value;
        }

        return this with { Attributes = attributes };
    }

    internal void Write(Utf8JsonWriter json)
    {
        json.WriteStartObject();
        if (Type == "container")
        {
            // Old clients look for these three.
            json.WriteString("status", Action);
            json.WriteString("id", ActorId);
            json.WriteString("from", Attributes.GetValueOrDefault("image", ""));
        }

        json.WriteString(nameof(Type), Type);
        json.WriteString(nameof(Action), Action);
        json.WriteStartObject("Actor");
        json.WriteString("ID", ActorId);
        json.Map(nameof(Attributes), Attributes);
        json.WriteEndObject();
        json.WriteString("scope", Scope);
        json.WriteNumber("time", Time.Seconds);
        json.WriteNumber("timeNano", GoTime.UnixNanoseconds(Time));
        json.WriteEndObject();
    }

    private static string JsonList(IEnumerable<string> texts) =>
        $"[{string.Join(',', texts.Select(text => $"\"{JsonEncodedText.Encode(text)}\""))}]";
}
