using SwarmNet.Manager.Files;

namespace SwarmNet.Features.Planning;

/// <summary>A checkout's file may still have the value that a rotation has replaced, which may be dead or leaked. Pure.</summary>
internal static class OutdatedSecrets
{
    /// <summary>Whether a deployment asks for an earlier value of a secret whose current one has come with a rotation.</summary>
    public static bool IsRotatedAway(StoreView view, StoredFile current, StoredFile wanted) =>
        current.Value is Secret && !wanted.Data.Equals(current.Data)
        && view.Services.All.Any(service => service.RotatedFiles.Contains(current.Id))
        && view.Secrets.All.Select(StoredFile.Of)
            .Any(old => old?.IsCalled(current.Annotations.Name) == true && old.Data.Equals(wanted.Data));
}
