namespace SwarmNet.Cluster.Tests.Remedies;

/// <summary>Faults of a service, which is called <c>app</c>.</summary>
internal static class ServiceRows
{
    private const string Moby = "https://github.com/moby/moby/issues/";
    private const string Job = "node1$ swarm service create -d --no-resolve-image --name app --mode replicated-job ";

    public static Row[] All =>
    [
        App("No_node_has_the_label", Moby + "31014", "--constraint node.labels.disk==ssd") with
        {
            Says = "needs node.labels.disk==ssd",
            Runs = ["NodeRefusal: swarm node update --label-add"],
            Fill = [("NODE", "node2")],
            Restore = ["node1$ swarm service rm app; swarm node update --label-rm disk node2"],
        },
        App("No_node_meets_the_constraint", "https://github.com/testdrivenio/selenium-grid-docker-swarm-test/issues/3",
            "--constraint node.hostname==gone") with
        {
            Says = "needs node.hostname==gone",
            Runs = ["NodeRefusal: swarm service update --constraint-rm"],
        },
        App("No_node_has_the_memory", "https://github.com/jupyterhub/dockerspawner/issues/346", "--reserve-memory 9000g") with
        {
            Says = "needs 9000 GiB of memory",
            Runs = ["NodeRefusal: swarm service update --reserve-memory"],
            Fill = [("SIZE", "8m")],
        },
        App("Every_node_has_its_most_replicas", "https://github.com/docker-archive/classicswarm/issues/2979",
            "--replicas 3 --replicas-max-per-node 1") with
        {
            Says = "needs a node with fewer than 1",
            Runs = ["NodeRefusal: swarm service update --replicas-max-per-node"],
            Fill = [(" N ", " 2 ")],
            Works = ["node1$ runs app 3/3"],
        },
        App("The_host_runs_out_of_memory_before_the_task_does") with
        {
            Break =
                [LimitHost("200M", "200M"), "node1$ create app --constraint node.role==worker --limit-memory 1g busybox tail /dev/zero"],
            Says = "it was below its limit of 1 GiB: the node ran out",
            Also = ["service app: "],
            Works = [],
            Restore = ["node1$ swarm service rm app", LimitHost("-1", "max")],
        },
        App("The_source_of_a_bind_mount_is_missing", Moby + "34237",
            "--constraint node.role==worker --mount type=bind,src=/run/data,dst=/data") with
        {
            Says = "bind source path does not exist: /run/data",
            ByHand = ["node2$ mkdir /run/data"],
        },
        App("The_source_of_a_bind_mount_hangs") with
        {
            Break =
            [
                """
                node2$ mkdir /run/share; exec 3<>/dev/fuse; mount -i -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 share /run/share
                sleep 600 >/run/share.log 2>&1 & echo $! >/run/share.pid
                """,
                "node1$ create app --constraint node.role==worker --mount type=bind,src=/run/share,dst=/data busybox sleep 9999",
            ],
            Says = "node2 gets no answer from the bind mount's source /run/share",
            Runs = ["TaskReasons: swarm service update --mount-rm"],
            Restore = ["node1$ swarm service rm app", "node2$ kill $(cat /run/share.pid); umount -l /run/share"],
        },
        App("A_program_of_the_host_has_the_port", Moby + "39089") with
        {
            Break =
            [
                "node2$ busybox httpd -f -p 0.0.0.0:8090 >/run/httpd.log 2>&1 & echo $! >/run/httpd.pid",
                "until node2$ ss -tlnH sport = 8090 | grep .",
                "node1$ create app -p 8090:80 busybox httpd -f -h /etc",
            ],
            Says = "port 8090/tcp of service app: not published",
            ByHand = ["node2$ kill $(cat /run/httpd.pid)"],
            Works = ["outside$ curl -sf -m 2 10.77.0.12:8090/hostname"],
        },
        App("An_update_is_paused", Moby + "32158") with
        {
            Break =
            [
                "node1$ create app busybox sleep 9999", "until node1$ runs app 1/1",
                "node1$ swarm service update -d --entrypoint /missing app",
            ],
            Says = "update paused",
            Also = ["/missing"],
            Runs = ["ServiceReasons: swarm service rollback"],
        },
        App("A_network_has_no_address_left", Moby + "35849") with
        {
            Break = ["node1$ swarm network create -d overlay --subnet 10.135.0.0/30 small; create app --network small busybox sleep 9999"],
            Says = "every address of 10.135.0.0/30 is taken",
            Also = ["no free address in network small", "network small has 0 of 1 addresses left"],
            Runs = ["AddressSupply: swarm network create", "AddressSupply: swarm service update --network-rm"],
            Fill = [("SERVICE", "app")],
            Restore = ["node1$ swarm service rm app", "until node1$ swarm network rm -f small small-2"],
        },
        App("The_restarts_are_used_up") with
        {
            Break =
            [
                "node1$ create app --restart-max-attempts 1 --constraint node.role==worker --mount type=bind,src=/run/late,dst=/d "
                    + "busybox sleep 9999",
            ],
            Says = "the limit of --restart-max-attempts 1 is reached",
            Also = ["/run/late"],
            ByHand = ["node2$ mkdir /run/late"],
            Runs = ["TaskReasons: swarm service update --force"],
        },
        App("A_service_is_stopped") with
        {
            Break = ["node1$ create app busybox sleep 9999; swarm service stop app"],
            Says = "is stopped",
            Runs = ["StoppingFeature: swarm service start"],
        },
        App("The_run_of_a_job_fails") with
        {
            Break =
            [
                Job + "--schedule @yearly --restart-condition none --constraint node.role==worker "
                    + "--mount type=bind,src=/run,dst=/d busybox cat /d/input; swarm service run app || true",
            ],
            Says = "run 1 failed",
            Also = ["non-zero exit (1)"],
            ByHand = ["node2$ touch /run/input"],
            Runs = ["SchedulesFeature: swarm service run"],
            Works = ["node1$ swarm why app"],
        },
        App("The_task_of_a_job_waits") with
        {
            Break = [Job + "--reserve-cpu 900 busybox true"],
            Says = "app.0: needs 900 CPUs",
            Also = ["needs 900 CPUs"],
            ByHand = ["node1$ swarm why app.0 | grep '^task app.0: pending'"],
            Runs = ["NodeRefusal: swarm service update --reserve-cpu"],
            Fill = [("CPUS", "0.1")],
            Works = ["node1$ swarm why app | grep '1/1 completed'"],
        },
    ];

    /// <summary>Limits the memory of the cgroup that holds all containers of node2, for cgroup v1 and for v2.</summary>
    private static string LimitHost(string v1, string v2) => $"""
        node2$ group=swarmnet-lab-$(basename $LAB)/node2
        if cd /sys/fs/cgroup/memory/$group; then echo 0 >memory.swappiness; echo {v1} >memory.limit_in_bytes
        else cd /sys/fs/cgroup/$group; echo 0 >memory.swap.max; echo {v2} >memory.max; fi
        """;

    private static Row App(string name, string report = "", string flags = "") => new(name, report)
    {
        Break = [$"node1$ create app {flags} busybox sleep 9999"],
        Ask = "why app",
        Works = ["node1$ runs app 1/1"],
        Restore = ["node1$ swarm service rm app"],
    };
}
