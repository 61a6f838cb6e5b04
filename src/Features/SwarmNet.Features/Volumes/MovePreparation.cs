using SwarmNet.Features.Volumes.Copying;

namespace SwarmNet.Features.Volumes;

/// <summary>The target of a move could not take the volumes or start their tasks, so no task is stopped.</summary>
internal sealed class MoveRefusedException(string message) : ApiException(409, message);

/// <summary>All that a move does while its tasks still run: the target gets the images, the files, the room and a precopy.</summary>
internal sealed class MovePreparation(Func<StoreView> currentView, string sourceId, VolumeMove move, IVolumeCarrier carrier)
{
    private string Target => Wording.NodeName(currentView(), move.TargetId);

    /// <summary>After any <see cref="ApiException"/> but a <see cref="MoveRefusedException"/>, the move goes on with archives.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // The images come first, because they take room too.
        var fetched = Services();
        await FetchAsync(fetched, cancellationToken);
        await TryMakeRoomAsync(isArchive: false, cancellationToken);
        var failure = await TryPrecopyAsync(cancellationToken);

        // A service may have been updated meanwhile.
        await FetchAsync(Services().Except(fetched), cancellationToken);
        if (failure is null)
        {
            return;
        }

        var hasRoom = await TryMakeRoomAsync(isArchive: true, cancellationToken);
        if (!hasRoom && carrier.HasSnapshot && failure is CopyException { Fault: CopyFault.NoRoom })
        {
            throw new MoveRefusedException($"{failure.Message}; make room there");
        }

        throw failure;
    }

    /// <summary>The services that run now and must go with the volumes. One that does not run has nothing to lose.</summary>
    private List<ServiceSpec> Services()
    {
        var view = currentView();
        return
        [
            .. VolumeMoves.Users(view, sourceId, move.Names).Where(Precopies.IsServing)
                .Select(task => view.Services.Get(task.ServiceId)?.Spec).OfType<ServiceSpec>().Distinct()
                .Where(spec => move.IsAsked || VolumePolicy.Of(view, spec).Stays),
        ];
    }

    private async Task FetchAsync(IEnumerable<ServiceSpec> services, CancellationToken cancellationToken)
    {
        foreach (var spec in services)
        {
            try
            {
                await carrier.FetchAsync(spec, cancellationToken);
            }
            catch (ApiException failure)
            {
                throw new MoveRefusedException($"{Target} cannot fetch what {spec.Annotations.Name} needs ({failure.Message}): "
                    + "push its image, load it there, or deploy it again");
            }
        }
    }

    /// <summary>False if the nodes cannot tell whether there is room.</summary>
    private async Task<bool> TryMakeRoomAsync(bool isArchive, CancellationToken cancellationToken)
    {
        long? missing;
        try
        {
            missing = await carrier.MakeRoomAsync(isArchive, cancellationToken);
        }
        catch (ApiException failure)
        {
            throw new MoveRefusedException($"the room on {Target} could not be checked: {failure.Message}");
        }

        if (missing > 0)
        {
            var amount = Wording.Bytes(Math.Max(missing.Value, 1 << 20));
            throw new MoveRefusedException($"{Target} has no room for volume {Wording.List(move.Names)}: free {amount} there");
        }

        return missing is not null;
    }

    private async Task<ApiException?> TryPrecopyAsync(CancellationToken cancellationToken)
    {
        if (move.PrecopyFailure.Length > 0)
        {
            return new CopyException(move.PrecopyFailure);
        }

        try
        {
            await carrier.PrecopyAsync(cancellationToken);
            return null;
        }
        catch (ApiException failure)
        {
            return failure;
        }
    }
}
