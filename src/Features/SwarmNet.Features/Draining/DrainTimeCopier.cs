using SwarmNet.Protocol.Extensions.Draining;

namespace SwarmNet.Features.Draining;

/// <summary>Gives a new drain time to the tasks that run, because they are the next to stop.</summary>
internal sealed class DrainTimeCopier() : LabelCopier(DrainLabels.DrainTime);
