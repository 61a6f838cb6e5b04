using SwarmNet.EngineApi.Extensions.Invitations;

namespace SwarmNet.EngineApi.Extensions;

internal abstract partial class ApiExtension
{
    static partial void AddInvitations(List<ApiExtension> all) => all.Add(new InvitationsExtension());
}
