namespace SwarmNet.Features.Volumes;

/// <summary>The network and cluster file systems, whose data every host can reach.</summary>
internal static class SharedFileSystems
{
    private static readonly HashSet<string> s_types =
    [
        "afs", "beegfs", "ceph", "ceph-fuse", "cephfs", "cifs", "davfs", "efs", "gcsfuse", "gfs2", "glusterfs", "gpfs", "juicefs",
        "lizardfs", "lustre", "mfs", "moosefs", "nfs", "nfs4", "ocfs2", "rclone", "s3fs", "seaweedfs", "smb3", "sshfs",
    ];

    /// <summary>For a type as <c>mount -t</c> takes it, or as the kernel lists it.</summary>
    public static bool Includes(string type) => s_types.Contains(type.StartsWith("fuse.", StringComparison.Ordinal) ? type[5..] : type);
}
