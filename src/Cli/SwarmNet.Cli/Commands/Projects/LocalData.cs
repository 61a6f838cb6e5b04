namespace SwarmNet.Cli.Commands.Projects;

/// <summary>The data on this machine that a deployment takes over.</summary>
/// <param name="draft">The planning that has found it.</param>
/// <param name="compose">The volumes of Docker Compose.</param>
/// <param name="uploads">What the user has chosen to upload.</param>
/// <param name="groups">The services by the nodes that they share.</param>
internal sealed class LocalData(ProjectDraft draft, ComposeVolumes compose, List<FoundData> uploads, List<ServiceGroup> groups)
{
    public void Upload()
    {
        // The names come first, because a command that is repeated after an interruption finds nothing more to upload.
        new InheritedHostnames(draft, compose).Send(uploads);
        foreach (var data in uploads)
        {
            DataUpload.Run(draft, data, groups.First(group => group.Mounts(data.Volume)).NodeForData(groups));
        }
    }
}
