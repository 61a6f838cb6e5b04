using SwarmNet.Cli.Extensions.Invitations;

namespace SwarmNet.Cli.Extensions;

internal abstract partial class CliExtension
{
    static partial void AddInvitations(List<CliExtension> all) => all.Add(new InvitationsExtension());
}
