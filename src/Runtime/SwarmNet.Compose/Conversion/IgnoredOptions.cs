namespace SwarmNet.Compose.Conversion;

/// <summary>Why an option that the conversion did not use has no effect, and what would.</summary>
internal static class IgnoredOptions
{
    public static string Reason(Option option) => option.Key switch
    {
        _ when !option.Path.StartsWith("services.", StringComparison.Ordinal) =>
            option.Path == $"networks.{option.Key}" || option.Path == $"volumes.{option.Key}" ? "no service uses it"
            : option.Path == "models" ? "a swarm runs no models"
            : "it does not go with the options beside it; what is external is taken as it is",
        _ when option.Path.EndsWith($".build.{option.Key}", StringComparison.Ordinal) && option.Path.Split('.').Length > 3 =>
            "the builder has no such option; build and push with buildx instead",
        "build" => "only \"swarm stack deploy --build\" builds",
        "develop" or "attach" => "it is for a developer's own machine",
        "container_name" =>
            "tasks are named after their service; for a further name use networks.NAME.aliases, or deploy with swarm up",
        "expose" => "services on one network reach all of each other's ports",
        "links" or "external_links" => "services on one network find each other by name; for a further name use networks.NAME.aliases",
        "ipv4_address" or "ipv6_address" or "mac_address" or "link_local_ips" => "the swarm chooses the addresses of tasks; use the service's name",
        "volumes_from" => "tasks may be on different nodes; mount a named volume in both services",
        "cgroup" => "a task has a private cgroup namespace on nodes with cgroup v2, and otherwise the host's",
        "volume_driver" => "name the driver under the top-level \"volumes\"",
        "network_mode" => "only \"host\" is possible, and only without \"networks\"",
        "ports" => "on the host's network the service's ports are the host's already",
        "replicas" or "scale" => "the mode or deploy.replicas decides how many tasks there are",
        "update_config" or "rollback_config" => "a job is run again, not updated",
        "restart" when option.Path.Contains(".depends_on.", StringComparison.Ordinal) =>
            "an update of a dependency restarts no other service",
        "restart" => "deploy.restart_policy decides",
        "cpus" or "mem_limit" or "mem_reservation" or "pids_limit" or "cpu_quota" or "cpu_period" => "deploy.resources decides",
        "cpu_shares" or "cpu_count" or "cpu_percent" or "cpuset" => "use deploy.resources",
        "pull_policy" or "pull_refresh_after" => "nodes know always, missing and never",
        "privileged" => "a hook has the privileges of its container",
        "use_api_socket" => "mount /var/run/docker.sock instead",
        "source" or "bind" or "volume" or "tmpfs" or "image" or "labels" => "it is not for this kind of mount",
        var key => ServiceKeys.All.FirstOrDefault(row => row.Key == key)?.WhyIgnored ?? "services of a swarm have no such option",
    };
}
