using SwarmNet.Manager.Extensions.Invitations;

namespace SwarmNet.Manager.Extensions;

internal abstract partial class ManagerExtension
{
    static partial void AddInvitations(List<ManagerExtension> all) => all.Add(new InvitationsExtension());
}
