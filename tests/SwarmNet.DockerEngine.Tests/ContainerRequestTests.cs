using Google.Protobuf;
using Google.Protobuf.Reflection;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Protocol;
using SeccompMode = SwarmNet.Protocol.Privileges.Types.SeccompOpts.Types.SeccompMode;

namespace SwarmNet.DockerEngine.Tests;

/// <summary>What the engine is asked for. Who adds a field to the messages is told here that it gets lost.</summary>
public sealed class ContainerRequestTests
{
    // Seen to before, or by the files and the network that the container is given.
    private static readonly string[] _elsewhere =
    [
        "ContainerSpec.image", "ContainerSpec.pull_options", "ContainerSpec.secrets", "ContainerSpec.configs", "ContainerSpec.isolation",
        "ContainerSpec.dns_config.nameservers", "ContainerSpec.dns_config.search", "ContainerSpec.dns_config.options",
        "ContainerSpec.privileges.credential_spec", "Mount.consistency", "ResourceRequirements.reservations.nano_cpus",
        "ResourceRequirements.reservations.generic", "ResourceRequirements.limits.generic", "ResourceRequirements.limits.pids",
    ];

    [TestCase("/var/run/docker.sock", "/run/ours.sock")]
    [TestCase("/run//docker.sock", "/run/ours.sock")]
    [TestCase("/run/user/1000/docker.sock", "/run/user/1000/docker.sock")]
    public void A_task_that_mounts_the_engines_socket_gets_ours(string source, string expected)
    {
        var mount = new Mount { Type = Mount.Types.MountType.Bind, Source = source, Target = "/docker.sock" };
        var options = new DockerEngineOptions { StateFolder = "/state", RunFolder = "/run", TaskSocket = "/run/ours.sock" };

        var config = ContainerRequest.WithTaskSocket(new ContainerConfig { Spec = new() { Mounts = { mount } } }, options);

        Assert.That(config.Spec.Mounts.Single().Source, Is.EqualTo(expected));
    }

    [Test]
    public void Every_option_of_a_task_reaches_the_engine()
    {
        var lost = FieldsOf(new ContainerSpec { Privileges = new() { Seccomp = new() { Mode = SeccompMode.Custom } } }, (config, spec) => config with { Spec = spec })
            .Concat(FieldsOf(new ResourceRequirements(), (config, resources) => config with { Resources = resources }))
            .Concat(FieldsOf(new Driver { Name = "gelf" }, (config, driver) => config with { LogDriver = driver }))
            .Concat(FieldsOf(new Mount(), (config, mount) => config with { Spec = new ContainerSpec { Mounts = { mount } } }))
            .Where(field => !_elsewhere.Any(known => field == known || field.StartsWith(known + ".", StringComparison.Ordinal)));
        Assert.That(lost, Is.Empty);
    }

    [Test]
    public void Without_options_the_images_own_are_left_alone()
    {
        var request = ContainerRequest.Of(new ContainerConfig(), "busybox", "/run/x");
        Assert.Multiple(() =>
        {
            Assert.That(request.Cmd, Is.Null);
            Assert.That(request.Entrypoint, Is.Null);
            Assert.That(request.Healthcheck, Is.Null);
            Assert.That(request.StopSignal, Is.Null);
            Assert.That(request.HostConfig!.LogConfig, Is.Null, "the engine's own driver");
            Assert.That(request.NetworkDisabled, Is.True);
            Assert.That(request.HostConfig.Binds, Is.EqualTo(new[] { "/run/x/hosts:/etc/hosts", "/run/x/resolv.conf:/etc/resolv.conf" }));
        });
    }

    [Test]
    public void On_the_hosts_network_the_engine_does_it_all()
    {
        var config = new ContainerConfig { Host = new HostOptions { NetworkMode = "host" }, Spec = new ContainerSpec { DnsConfig = new() { Nameservers = { "9.9.9.9" } } } };
        var host = ContainerRequest.Of(config, "busybox", "/run/x").HostConfig!;
        Assert.That((host.NetworkMode, host.Runtime, host.Binds!.Count, host.DNS!.Single()), Is.EqualTo(("host", "swarmnet", 0, "9.9.9.9")));
    }

    [Test]
    public void Cluster_volumes_are_refused() => Assert.That(
        () => ContainerRequest.Of(new ContainerConfig { Spec = new ContainerSpec { Mounts = { new Mount { Type = Mount.Types.MountType.Cluster } } } }, "busybox", "/run/x"),
        Throws.TypeOf<ContainerException>().With.Message.Contain("cluster"));

    /// <summary>The fields below a message that change nothing in the request when they are set.</summary>
    private static IEnumerable<string> FieldsOf<T>(T message, Func<ContainerConfig, T, ContainerConfig> place)
        where T : IMessage, IDeepCloneable<T>
    {
        var before = Text(place(new ContainerConfig(), message));
        foreach (var path in Paths(message.Descriptor, []))
        {
            var changed = message.Clone();
            Set(changed, path);
            if (Text(place(new ContainerConfig(), changed)) == before)
            {
                yield return $"{message.Descriptor.Name}.{string.Join('.', path.Select(field => field.Name))}";
            }
        }
    }

    private static string Text(ContainerConfig config) => ContainerRequest.ToJson(ContainerRequest.Of(config, "busybox", "/run/x")).ToJsonString();

    private static IEnumerable<FieldDescriptor[]> Paths(MessageDescriptor message, FieldDescriptor[] above) => message.Fields.InDeclarationOrder().SelectMany(field =>
        field is { FieldType: FieldType.Message, IsRepeated: false } && !field.MessageType.FullName.StartsWith("google.protobuf.", StringComparison.Ordinal)
            ? Paths(field.MessageType, [.. above, field]) : [[.. above, field]]);

    private static void Set(IMessage message, FieldDescriptor[] path)
    {
        foreach (var field in path[..^1])
        {
            var inner = (IMessage?)field.Accessor.GetValue(message) ?? (IMessage)Activator.CreateInstance(field.MessageType.ClrType)!;
            field.Accessor.SetValue(message, inner);
            message = inner;
        }

        var last = path[^1];
        if (last.IsMap)
        {
            ((System.Collections.IDictionary)last.Accessor.GetValue(message)).Add("a", "b");
        }
        else if (last.IsRepeated)
        {
            ((System.Collections.IList)last.Accessor.GetValue(message)).Add(Value(last));
        }
        else
        {
            last.Accessor.SetValue(message, Value(last));
        }
    }

    private static object Value(FieldDescriptor field) => field.FieldType switch
    {
        // As a list of hosts has it; good for every other text.
        FieldType.String => field.Name == "options" ? "[[\"exec\"]]" : "10.0.0.9 name",
        FieldType.Bytes => ByteString.CopyFromUtf8("{}"),
        FieldType.Bool => true,
        FieldType.Int32 => 3,
        FieldType.UInt32 => 3u,
        FieldType.Int64 => 3L,
        FieldType.Enum => Enum.ToObject(field.EnumType.ClrType, 1),
        FieldType.Message when field.MessageType.ClrType == typeof(Google.Protobuf.WellKnownTypes.Duration) => Google.Protobuf.WellKnownTypes.Duration.FromTimeSpan(TimeSpan.FromSeconds(3)),
        FieldType.Message when field.MessageType.ClrType == typeof(Google.Protobuf.WellKnownTypes.BoolValue) => true,
        FieldType.Message when field.MessageType.ClrType == typeof(Google.Protobuf.WellKnownTypes.Int64Value) => 3L,
        _ => Activator.CreateInstance(field.MessageType.ClrType)!,
    };
}
