using System.Collections;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Mapping;

/// <summary>
/// No option of a service is accepted and ignored: each field is honoured, which a named test shows, or refused with a sentence, or there is nothing that it
/// could do. Who adds a field to the messages adds it here.
/// </summary>
[TestFixture]
internal sealed class ServiceFieldTests
{
    private static readonly Dictionary<string, string> Honoured = new()
    {
        ["annotations: name labels"] = "TaskTemplateTests.Placeholders_are_filled_in",
        ["task.container: args labels"] = "ContainerOptionTests.Its_process_has_the_rights_and_limits_of_the_service",
        ["task.container: capability_add capability_drop sysctls oom_score_adj"] = "ContainerOptionTests.Its_process_has_the_rights_and_limits_of_the_service",
        ["task.container.ulimits: name soft hard"] = "ContainerOptionTests.Its_process_has_the_rights_and_limits_of_the_service",
        ["task.container.privileges: no_new_privileges"] = "ContainerOptionTests.Its_process_has_the_rights_and_limits_of_the_service",
        ["task.container: command"] = "ContainerTests.A_program_that_is_not_there_fails_at_starting",
        ["task.container: image"] = "ContainerTests.What_cannot_be_prepared_is_rejected",
        ["task.container: hostname env dir user groups read_only hosts"] = "ContainerTests.The_container_is_as_the_service_says",
        ["task.container.secrets: secret_id secret_name"] = "ContainerTests.The_container_is_as_the_service_says",
        ["task.container.secrets.file: name uid gid mode"] = "ContainerTests.The_container_is_as_the_service_says",
        ["task.container.configs: config_id config_name"] = "ContainerTests.The_container_is_as_the_service_says",
        ["task.container.configs.file: name uid gid mode"] = "ContainerTests.The_container_is_as_the_service_says",
        ["task.container: stop_signal stop_grace_period"] = "ContainerTests.Shutdown_sends_the_stop_signal_and_kills_after_the_grace_period",
        ["task.container: tty open_stdin"] = "ContainerOptionTests.A_terminal_is_there_stays_open_and_passes_the_exit_code_on",
        ["task.container: init"] = "ContainerOptionTests.The_first_process_is_an_init_when_asked_for",
        ["task.container.healthcheck: test interval timeout retries start_period start_interval"] = "HealthMonitorTests.The_service_says_how_its_health_is_checked",
        ["task.container.dns_config: nameservers search options"] = "ContainerOptionTests.On_the_hosts_network_a_task_has_the_hosts_namespace_names_and_resolver",
        ["task.container.privileges.seccomp: mode profile"] = "ConfinementTests.",
        ["task.container.privileges.apparmor: mode"] = "AppArmorTests.",
        ["task.container.mounts: type source target readonly"] = "ContainerOptionTests.What_is_mounted_below_a_read_only_bind_mount_is_as_the_service_says",
        ["task.container.mounts.bind_options: readonly_nonrecursive readonly_force_recursive"] =
            "ContainerOptionTests.What_is_mounted_below_a_read_only_bind_mount_is_as_the_service_says",
        ["task.container.mounts.bind_options: propagation"] = "cases.",
        ["task.container.mounts.bind_options: nonrecursive create_mountpoint"] = "ContainerOptionTests.A_bind_mount_is_made_as_the_service_says",
        ["task.container.mounts.volume_options: nocopy labels"] = "ContainerOptionTests.A_volume_has_its_labels_and_nothing_of_the_image_when_told_so",
        ["task.container.mounts.volume_options: subpath"] = "ContainerOptionTests.A_part_of_a_volume_is_mounted_and_nothing_outside_of_it",
        ["task.container.mounts.volume_options.driver_config: name options"] = "ContainerOptionTests.A_folder_of_the_node_can_be_a_volume",
        ["task.container.mounts.tmpfs_options: size_bytes mode options"] = "ContainerOptionTests.Tmpfs_has_its_size_mode_and_options",
        ["task.container.pull_options: registry_auth"] = "SwarmRouteTests.",
        ["task.resources.limits: nano_cpus memory_bytes"] = "OciBundleTests.Resources_become_those_of_the_control_group",
        ["task.container: pids_limit"] = "OciBundleTests.Resources_become_those_of_the_control_group",
        ["task.resources: swap_bytes memory_swappiness"] = "OciBundleTests.Resources_become_those_of_the_control_group",
        ["task.resources.reservations: nano_cpus memory_bytes"] = "PlacementTests.Reservations_fill_a_node_and_limits_never_do",
        ["task.resources.reservations.generic.named_resource_spec: kind value"] = "PlacementTests.Generic_resources_are_counted_or_picked_by_name",
        ["task.resources.reservations.generic.discrete_resource_spec: kind value"] = "PlacementTests.Generic_resources_are_counted_or_picked_by_name",
        ["task.restart: condition"] = "RestartTests.The_condition_decides",
        ["task.restart: delay"] = "RestartTests.The_policy_of_the_service_sets_the_delay",
        ["task.restart: max_attempts window"] = "RestartTests.Attempts_within_a_window_are_counted_by_time",
        ["task.placement: constraints"] = "PlacementTests.Constraints_and_platforms_refuse",
        ["task.placement: max_replicas"] = "PlacementTests.Plugins_host_ports_and_the_replica_limit_refuse",
        ["task.placement.preferences.spread: spread_descriptor"] = "PlacementTests.A_preference_evens_out_the_branches_not_the_nodes",
        ["task.placement.platforms: architecture os"] = "PlacementTests.Constraints_and_platforms_refuse",
        ["task.log_driver: name options"] = "ContainerOptionTests.Output_is_kept_as_the_log_options_say",
        ["task.networks: target"] = "ClusterAllocatorTests.",
        ["task.networks: aliases"] = "ClusterAllocatorTests.A_task_has_the_names_that_its_service_asks_for_on_a_network",
        ["networks: target"] = "ClusterAllocatorTests.",
        ["networks: aliases"] = "LocalEndpointTests.Other_nodes_hear_what_the_service_asks_for",
        ["task: force_update"] = "UpdateTests.A_forced_update_replaces_everything",
        ["replicated: replicas"] = "UpdateTests.Creating_and_scaling_show_no_update_status",
        ["replicated_job: max_concurrent total_completions"] = "UpdateTests.A_job_runs_so_many_times_so_many_at_once_and_failures_are_repeated",
        [": global"] = "UpdateTests.Global_services_are_updated_node_by_node",
        [": global_job"] = "SimCluster.",
        ["update: parallelism delay"] = "UpdateTests.The_delay_comes_between_slots",
        ["update: failure_action"] = "UpdateTests.A_failing_update_rolls_back_when_told_to",
        ["update: max_failure_ratio"] = "UpdateTests.A_tolerated_share_of_failures_does_not_stop_it",
        ["update: order"] = "UpdateTests.Start_first_never_runs_fewer_than_wanted",
        ["update: monitor"] = "UpdateTests.A_rollback_has_settings_of_its_own",
        ["rollback: parallelism delay failure_action monitor max_failure_ratio order"] = "UpdateTests.A_rollback_has_settings_of_its_own",
        ["endpoint: mode"] = "ClusterAllocatorTests.Going_to_dnsrr_frees_the_virtual_address_and_dropping_ports_the_ingress_one",
        ["endpoint.ports: host_ips clients"] = "ScopedPortTests.A_port_of_a_task_has_its_scope",
        ["endpoint.ports: protocol target_port published_port publish_mode"] = "LocalEndpointTests.Other_nodes_hear_what_the_service_asks_for",
    };

    /// <summary>Fields that have an entry although nothing happens, and why that is right.</summary>
    private static readonly Dictionary<string, string> NothingToDo = new()
    {
        ["annotations.indices: key val"] = "the API has no name for it",
        ["task.attachment: container_id"] = "the API refuses the runtime",
        ["task.generic: kind payload"] = "the API refuses the runtime",
        ["task.container.mounts: consistency"] = "mounts on Linux are always consistent, which is all that any of its values asks for",
        ["task.container.privileges.selinux_context: disable"] = "there are no SELinux labels to be disabled",
        ["task.container.configs: runtime"] = "the engine's own use of a config; only credential specs, which are refused, have one",
        ["task.resources.limits.generic.named_resource_spec: kind value"] = "the API has no name for it",
        ["task.resources.limits.generic.discrete_resource_spec: kind value"] = "the API has no name for it",
        ["task.networks: addresses"] = "the API has no name for it",
        ["networks: addresses"] = "the API has no name for it",
        ["task.networks: driver_attachment_opts"] = "no driver has any, which a warning says",
        ["networks: driver_attachment_opts"] = "no driver has any, which a warning says",
        ["task.resource_references: resource_id resource_type"] = "the API has no name for it",
        ["endpoint.ports: name"] = "a name for those who read the specification",
    };

    /// <summary>Of each field one value that is refused.</summary>
    private static readonly (string Fields, Action<ServiceSpec> Ask, string Sentence)[] Refused =
    [
        ("task.container: isolation", s => s.Task.Container.Isolation = ContainerSpec.Types.Isolation.Hyperv, "isolation is for Windows containers"),
        ("task.container.privileges.credential_spec: file", s => Credentials(s).File = "x", "credential specs are for Windows containers"),
        ("task.container.privileges.credential_spec: registry", s => Credentials(s).Registry = "x", "credential specs are for Windows containers"),
        ("task.container.privileges.credential_spec: config", s => Credentials(s).Config = "x", "that config isn't in config references with RuntimeTarget"),
        ("task.container.privileges.selinux_context: user", s => Labels(s).User = "x", "SELinux labels are not supported"),
        ("task.container.privileges.selinux_context: role", s => Labels(s).Role = "x", "SELinux labels are not supported"),
        ("task.container.privileges.selinux_context: type", s => Labels(s).Type = "x", "SELinux labels are not supported"),
        ("task.container.privileges.selinux_context: level", s => Labels(s).Level = "x", "SELinux labels are not supported"),
    ];

    /// <summary>Each field of <c>ServiceSpec</c> in Docker's description of the API, version 1.51, but for those that exclude others.</summary>
    private const string Everything = """
        {"Name": "a", "Labels": {"a": "b"}, "Mode": {"Replicated": {"Replicas": 2}},
         "UpdateConfig": {"Parallelism": 1, "Delay": 1, "FailureAction": "pause", "Monitor": 1, "MaxFailureRatio": 0.5, "Order": "start-first"},
         "RollbackConfig": {"Parallelism": 1, "Delay": 1, "FailureAction": "pause", "Monitor": 1, "MaxFailureRatio": 0.5, "Order": "start-first"},
         "Networks": [{"Target": "a", "Aliases": ["a"], "DriverOpts": {"a": "b"}}],
         "EndpointSpec": {"Mode": "vip", "Ports": [{"Name": "a", "Protocol": "udp", "TargetPort": 1, "PublishedPort": 2, "PublishMode": "host"}]},
         "TaskTemplate": {
          "Runtime": "container", "ForceUpdate": 1, "LogDriver": {"Name": "a", "Options": {"a": "b"}},
          "Networks": [{"Target": "a", "Aliases": ["a"], "DriverOpts": {"a": "b"}}],
          "Resources": {"SwapBytes": 1, "MemorySwappiness": 1, "Limits": {"NanoCPUs": 1, "MemoryBytes": 1, "Pids": 1}, "Reservations": {"NanoCPUs": 1, "MemoryBytes": 1,
           "GenericResources": [{"NamedResourceSpec": {"Kind": "a", "Value": "b"}}, {"DiscreteResourceSpec": {"Kind": "a", "Value": 1}}]}},
          "RestartPolicy": {"Condition": "any", "Delay": 1, "MaxAttempts": 1, "Window": 1},
          "Placement": {"Constraints": ["a==b"], "Preferences": [{"Spread": {"SpreadDescriptor": "a"}}], "MaxReplicas": 1, "Platforms": [{"Architecture": "a", "OS": "b"}]},
          "ContainerSpec": {
           "Image": "a", "Labels": {"a": "b"}, "Command": ["a"], "Args": ["a"], "Hostname": "a", "Env": ["a=b"], "Dir": "a", "User": "a", "Groups": ["a"], "TTY": true,
           "OpenStdin": true, "ReadOnly": true, "StopSignal": "a", "StopGracePeriod": 1, "Hosts": ["a"], "OomScoreAdj": 1, "Isolation": "process", "Init": true,
           "Sysctls": {"a": "b"}, "CapabilityAdd": ["a"], "CapabilityDrop": ["a"], "Ulimits": [{"Name": "a", "Soft": 1, "Hard": 1}],
           "DNSConfig": {"Nameservers": ["a"], "Search": ["a"], "Options": ["a"]},
           "Healthcheck": {"Test": ["a"], "Interval": 1, "Timeout": 1, "Retries": 1, "StartPeriod": 1, "StartInterval": 1},
           "Secrets": [{"SecretID": "a", "SecretName": "a", "File": {"Name": "a", "UID": "1", "GID": "1", "Mode": 1}}],
           "Configs": [{"ConfigID": "a", "ConfigName": "a", "File": {"Name": "a", "UID": "1", "GID": "1", "Mode": 1}}, {"ConfigID": "a", "ConfigName": "a", "Runtime": {}}],
           "Privileges": {"CredentialSpec": {"Config": "a", "File": "", "Registry": ""}, "SELinuxContext": {"Disable": true, "User": "a", "Role": "a", "Type": "a", "Level": "a"},
            "Seccomp": {"Mode": "custom", "Profile": "YQ=="}, "AppArmor": {"Mode": "disabled"}, "NoNewPrivileges": true},
           "Mounts": [{"Target": "a", "Source": "a", "Type": "bind", "ReadOnly": true, "Consistency": "cached",
            "BindOptions": {"Propagation": "slave", "NonRecursive": true, "CreateMountpoint": true, "ReadOnlyNonRecursive": true, "ReadOnlyForceRecursive": true},
            "VolumeOptions": {"NoCopy": true, "Labels": {"a": "b"}, "DriverConfig": {"Name": "a", "Options": {"a": "b"}}, "Subpath": "a"},
            "TmpfsOptions": {"SizeBytes": 1, "Mode": 1, "Options": [["exec"]]}}]}}}
        """;

    private static IEnumerable<TestCaseData> Refusals => Refused.Select(entry => new TestCaseData(entry.Ask, entry.Sentence).SetArgDisplayNames(entry.Fields));

    [Test]
    public void Every_field_is_honoured_or_refused_or_has_nothing_to_do()
    {
        var entries = Honoured.Keys.Concat(NothingToDo.Keys).Concat(Refused.Select(entry => entry.Fields)).SelectMany(Paths).ToList();

        Assert.That(entries, Is.EquivalentTo(Leaves(ServiceSpec.Descriptor, "")));
    }

    [Test]
    public void The_tests_that_show_it_are_there_and_set_the_fields()
    {
        var files = Directory.EnumerateFiles(TestsFolder(), "*.cs", SearchOption.AllDirectories)
            .Where(file => !file.Contains("/obj/", StringComparison.Ordinal) && !file.EndsWith(nameof(ServiceFieldTests) + ".cs", StringComparison.Ordinal))
            .Append(Path.Combine(TestsFolder(), "SwarmNet.Cluster.Tests/Differential/cases.json"))
            .ToLookup(file => Path.GetFileNameWithoutExtension(file), File.ReadAllText);
        var shared = string.Concat(files["Specs"]);
        Assert.Multiple(() =>
        {
            foreach (var (fields, test) in Honoured)
            {
                var (name, method) = (test.Split('.')[0], test.Split('.')[1]);
                var text = files[name].FirstOrDefault(text => text.Contains($" {method}", StringComparison.Ordinal)) ?? "";
                Assert.That(text, Is.Not.Empty, $"{test} is not there, which was to show that {fields} are honoured");
                foreach (var path in Paths(fields))
                {
                    var property = string.Concat(path.Split('.')[^1].Split('_').Select(word => char.ToUpperInvariant(word[0]) + word[1..]));
                    Assert.That(Regex.IsMatch(text + shared, $@"\b{property}\b"), Is.True, $"{name} says nothing of {property}: {path}");
                }
            }
        });
    }

    [TestCaseSource(nameof(Refusals))]
    public async Task What_no_node_would_do_is_refused_when_the_service_is_made(Action<ServiceSpec> ask, string sentence)
    {
        var snapshot = new StoreSnapshot { VersionIndex = 1 };
        snapshot.Networks.Add(new Network { Id = "ov1", Spec = new NetworkSpec { Annotations = new Annotations { Name = "ov1" } } });
        await using var engine = await TestEngine.StartManagerAsync(snapshot);
        var spec = new ServiceSpec
        {
            Annotations = new Annotations { Name = "web" },
            Task = new TaskSpec { Container = new ContainerSpec { Image = "busybox", Privileges = new Privileges() } },
            Replicated = new ReplicatedService { Replicas = 1 },
        };
        ask(spec);

        // A version of the API in which services have networks of their own.
        var (status, body, _) = await engine.SendAsync("POST", "/v1.43/services/create", Json(spec));

        Assert.That(status, Is.GreaterThanOrEqualTo(400), body);
        Assert.That(GoldenFile.Message(body), Does.Contain(sentence));
    }

    [Test]
    public async Task Options_that_no_network_driver_has_are_kept_with_a_warning()
    {
        var snapshot = new StoreSnapshot { VersionIndex = 1 };
        snapshot.Networks.Add(new Network { Id = "ov1", Spec = new NetworkSpec { Annotations = new Annotations { Name = "ov1" }, DriverConfig = new Driver { Name = "overlay" } } });
        await using var engine = await TestEngine.StartManagerAsync(snapshot);
        const string Spec = """{"Name": "web", "Mode": {"Replicated": {"Replicas": 0}}, "TaskTemplate": {"ContainerSpec": {"Image": "a"}, "Networks": [{"Target": "ov1", "DriverOpts": {"foo": "bar"}}]}}""";
        var (status, created, _) = await engine.SendAsync("POST", "/v1.43/services/create", Spec);
        Assert.That(status, Is.EqualTo(201), created);
        Assert.That(created, Does.Contain("ov1 knows no options of a service: foo"));

        var (_, shown, _) = await engine.SendAsync("GET", "/v1.43/services/web");
        using var service = JsonDocument.Parse(shown);
        Assert.That(service.RootElement.GetProperty("Spec").GetProperty("TaskTemplate").GetProperty("Networks")[0].GetProperty("DriverOpts").GetProperty("foo").GetString(), Is.EqualTo("bar"));
        var version = service.RootElement.GetProperty("Version").GetProperty("Index").GetUInt64();
        var (_, updated, _) = await engine.SendAsync("POST", $"/v1.43/services/web/update?version={version}", Spec);
        Assert.That(updated, Does.Contain("ov1 knows no options of a service: foo"));
    }

    [TestCase("a", "swarmnet.afinity", "did you mean \\\"swarmnet.affinity")]
    [TestCase("a", "swarmnet.strategy", "not of its containers")]
    [TestCase("a@md5:0123456789abcdef0123456789abcdef", "other", "own engine cannot pull")]
    public async Task What_will_not_work_is_stored_with_a_warning(string image, string label, string warning)
    {
        await using var engine = await TestEngine.StartManagerAsync(new StoreSnapshot { VersionIndex = 1 });
        var spec = $$"""{"Name": "web", "TaskTemplate": {"ContainerSpec": {"Image": "{{image}}", "Labels": {"{{label}}": "x"} } } }""";
        var (status, created, _) = await engine.SendAsync("POST", "/v1.43/services/create", spec);
        Assert.That(status, Is.EqualTo(201), created);
        Assert.That(created, Does.Contain(warning));
    }

    [TestCase("\"SwapBytes\": -1", 201, "1 of the swarm's nodes")]
    [TestCase("\"MemorySwappiness\": 0", 201, "needs cgroup v1")]
    [TestCase("\"SwapBytes\": -2", 400, "invalid swap value -2")]
    [TestCase("\"SwapBytes\": 9223372036854775807", 400, "invalid swap value")]
    [TestCase("\"MemorySwappiness\": 101", 400, "invalid memory swappiness 101")]
    public async Task Swap_options_are_checked_and_nodes_that_ignore_them_are_counted(string option, int expected, string text)
    {
        var snapshot = new StoreSnapshot { VersionIndex = 1 };
        snapshot.Nodes.Add(((string[])["28.5.2", "29.0.0"]).Select(version => new Node
        {
            Id = version,
            Spec = new() { Annotations = new() },
            Status = new(),
            Description = new() { Engine = new() { EngineVersion = version } },
        }));
        await using var engine = await TestEngine.StartManagerAsync(snapshot);
        var spec = $$"""{"TaskTemplate": {"ContainerSpec": {"Image": "a"}, "Resources": {"Limits": {"MemoryBytes": 8388608}, {{option}} } } }""";

        var (status, body, _) = await engine.SendAsync("POST", "/services/create", spec);

        Assert.That(status, Is.EqualTo(expected), body);
        Assert.That(body, Does.Contain(text));
    }

    [Test]
    public void The_API_has_a_name_for_every_other_field()
    {
        var named = new HashSet<string>();
        for (var choice = 0; choice < 4; choice++)
        {
            var spec = new ServiceSpec();
            Fill(spec, choice);
            var read = ServiceSpecJson.Read(GoObject.Parse(Encoding.UTF8.GetBytes(Json(spec)), "ServiceSpec"));
            named.UnionWith(Values(spec, "").Intersect(Values(read, "")).Select(value => value.Path));
        }

        string[] withoutName = ["task.container.mounts.consistency", "task.container.pull_options.registry_auth", "endpoint.ports.host_ips", "endpoint.ports.clients"];
        Assert.That(Leaves(ServiceSpec.Descriptor, "").Except(named), Is.EquivalentTo(withoutName.Concat(
            NothingToDo.Where(entry => entry.Value.StartsWith("the API", StringComparison.Ordinal)).SelectMany(entry => Paths(entry.Key)))));
    }

    [Test]
    public void What_clients_can_write_is_read()
    {
        var spec = ServiceSpecJson.Read(GoObject.Parse(Encoding.UTF8.GetBytes(Everything), "ServiceSpec"));
        using var written = JsonDocument.Parse(Everything);
        using var shown = JsonDocument.Parse(Json(spec));

        Assert.That(Names(written.RootElement, "").Except(Names(shown.RootElement, "")), Is.EqualTo(new[] { ".TaskTemplate.ContainerSpec.Mounts.Consistency" }));
    }

    private static IEnumerable<string> Names(JsonElement element, string path) => element.ValueKind switch
    {
        JsonValueKind.Object => element.EnumerateObject().SelectMany(member => Names(member.Value, $"{path}.{member.Name}")).Append(path),
        JsonValueKind.Array => element.EnumerateArray().SelectMany(item => Names(item, path)).Append(path).Distinct(),
        _ => [path],
    };

    private static Privileges.Types.CredentialSpec Credentials(ServiceSpec spec) => spec.Task.Container.Privileges.CredentialSpec = new();

    private static Privileges.Types.SELinuxContext Labels(ServiceSpec spec) => spec.Task.Container.Privileges.SelinuxContext = new();

    private static string Json(ServiceSpec spec)
    {
        using var document = JsonDocument.Parse(GoldenFile.Write(json =>
        {
            json.WriteStartObject();
            ServiceSpecJson.Write(json, "Spec", spec);
            json.WriteEndObject();
        }));
        return document.RootElement.GetProperty("Spec").GetRawText();
    }

    private static string TestsFolder([CallerFilePath] string path = "") => Path.GetFullPath(Path.Combine(Path.GetDirectoryName(path)!, "../.."));

    /// <summary><c>a.b: c d</c> are <c>a.b.c</c> and <c>a.b.d</c>.</summary>
    private static IEnumerable<string> Paths(string fields) => fields.Split(": ") is var parts && parts[0].Length > 0
        ? parts[1].Split(' ').Select(name => $"{parts[0]}.{name}") : parts[1].Split(' ');

    private static bool IsLeaf(FieldDescriptor field) => field.FieldType != FieldType.Message || field.IsMap
        || field.MessageType.File.Package == "google.protobuf" || field.MessageType.Fields.InDeclarationOrder().Count == 0;

    private static IEnumerable<string> Leaves(MessageDescriptor message, string path) => message.Fields.InDeclarationOrder()
        .SelectMany(field => IsLeaf(field) ? [path + field.Name] : Leaves(field.MessageType, $"{path}{field.Name}."));

    /// <summary>Sets every field; of those that exclude each other the one of that number.</summary>
    private static void Fill(IMessage message, int choice)
    {
        foreach (var field in message.Descriptor.Fields.InDeclarationOrder())
        {
            var alternatives = field.RealContainingOneof?.Fields;
            if (alternatives is not null && alternatives[field.RealContainingOneof!.Name == "runtime" ? 0 : choice % alternatives.Count] != field)
            {
                continue;
            }

            var old = field.Accessor.GetValue(message);
            if (old is IDictionary map)
            {
                map.Add("key", "value");
            }
            else if (old is IList list)
            {
                list.Add(Value(field, choice));
            }
            else
            {
                field.Accessor.SetValue(message, Value(field, choice));
            }
        }
    }

    private static object Value(FieldDescriptor field, int choice)
    {
        switch (field.FieldType)
        {
            case FieldType.Message when field.MessageType == Duration.Descriptor:
                return new Duration { Seconds = 7 };
            case FieldType.Message when field.MessageType == Int64Value.Descriptor:
                return 7L;
            case FieldType.Message when field.MessageType == BoolValue.Descriptor:
                return true;
            case FieldType.Message:
                var inner = (IMessage)Activator.CreateInstance(field.MessageType.ClrType)!;
                Fill(inner, choice);
                return inner;
            case FieldType.Enum:
                return System.Enum.ToObject(field.EnumType.ClrType, field.EnumType.Values[^1].Number);
            default:
                return field.FieldType switch
                {
                    FieldType.String => field.FullName.EndsWith("TmpfsOptions.options", StringComparison.Ordinal) ? """[["exec"],["uid","5"]]""" : "text",
                    FieldType.Bytes => ByteString.CopyFromUtf8("bytes"),
                    FieldType.Bool => true,
                    FieldType.Float => 0.5f,
                    FieldType.Int32 => 7,
                    FieldType.UInt32 => 7U,
                    FieldType.Int64 => 7L,
                    FieldType.UInt64 => 7UL,
                    var other => throw new NotSupportedException($"{field.FullName} is of a type that no field had: {other}"),
                };
        }
    }

    private static IEnumerable<(string Path, string Value)> Values(IMessage message, string path)
    {
        foreach (var field in message.Descriptor.Fields.InDeclarationOrder())
        {
            var value = field.Accessor.GetValue(message);
            if (value is null || (value is ICollection { Count: 0 }) || (field.HasPresence && !field.Accessor.HasValue(message)))
            {
                continue;
            }

            if (IsLeaf(field))
            {
                // What is not set reads as zero; nothing that is filled in is.
                var text = value is IList items ? string.Join(',', items.Cast<object>()) : value.ToString()!;
                if (text is not ("" or "0" or "False"))
                {
                    yield return (path + field.Name, text);
                }

                continue;
            }

            foreach (var inner in value is IList list ? list.Cast<IMessage>() : [(IMessage)value])
            {
                foreach (var found in Values(inner, $"{path}{field.Name}."))
                {
                    yield return found;
                }
            }
        }
    }
}
