namespace SwarmNet.Cluster.Tests.Robustness;

/// <summary>One fault during one change.</summary>
/// <param name="Fault">What strikes.</param>
/// <param name="Change">What is under way.</param>
/// <param name="Victim">The host that is struck, unless the fault strikes several.</param>
/// <param name="Witness">A manager other than the victim, which takes the commands and is asked why.</param>
/// <param name="Drained">The host of <see cref="Change.Drain"/>.</param>
/// <param name="Seconds">The least time for which the fault lasts.</param>
/// <param name="AwaitsWhy">Whether the fault also lasts until <c>why</c> names the victim.</param>
/// <param name="Dice">A random number for the fault's own choices.</param>
internal sealed record Round(
    Fault Fault, Change Change, FaultyHost Victim, FaultyHost Witness, FaultyHost Drained, int Seconds, bool AwaitsWhy, int Dice)
{
    /// <summary>Where <see cref="Change.MoveJournal"/> moves the volume.</summary>
    public FaultyHost Target { get; init; } = Victim;

    /// <summary>Draws the same numbers whatever the swarm's state is, so a seed repeats its rounds. Only the hosts may differ.</summary>
    public static Round Draw(Fault fault, Change change, Random random, Workload workload, FaultyHost leader, bool? strikesSource = null)
    {
        var (hosts, managers) = (workload.Hosts, workload.Managers);
        var (victimDice, witnessDice, drainDice) = (random.Next(), random.Next(), random.Next());
        var (seconds, awaitsWhy) = (random.Next(1, 21), random.Next(3) == 0);
        var source = workload.JournalHost;
        var movesJournal = change is Change.DrainJournal or Change.MoveJournal;
        var victim = fault switch
        {
            Fault.LeaderPowerOff => leader,
            Fault.FullVolumeDisk => workload.DbHost,
            Fault.RoleChanges when workload.SpansNat => managers[victimDice % managers.Length],
            Fault.ManagerPortBlocked => managers[victimDice % managers.Length],
            _ when movesJournal && (strikesSource ?? drainDice % 2 == 0) => source,
            _ when movesJournal => hosts.Where(host => host != source).ElementAt(victimDice % 4),
            _ => hosts[victimDice % hosts.Length],
        };
        var witness = managers.Where(host => host != victim).ElementAt(witnessDice % 2);
        var other = hosts.Where(host => host != victim).ElementAt(drainDice % 4);
        var round = new Round(fault, change, victim, witness, drainDice % 3 == 0 ? victim : other, seconds, awaitsWhy, random.Next());
        round = round with
        {
            Target = victim == source ? other : victim,
            Drained = change == Change.DrainJournal ? source : round.Drained,
        };
        return fault switch
        {
            Fault.KillResolver or Fault.KillShim when movesJournal =>
                round with { Change = Change.MoveJournal, Seconds = 2, AwaitsWhy = false },
            Fault.KillResolver or Fault.KillShim => round with { Drained = other, Seconds = 2, AwaitsWhy = false },
            Fault.ClockStep or Fault.Blackout or Fault.RoleChanges or Fault.NatFlush => round with { AwaitsWhy = false },
            Fault.RelayPowerOff => round with { Change = Change.None, Seconds = 20 },
            Fault.PauseManagers => round with { Change = Change.None, Seconds = 20, AwaitsWhy = false },
            Fault.FullVolumeDisk => round with { Change = Change.UpdateDb, AwaitsWhy = true },
            Fault.LeaderPowerOff or Fault.FullDisk => round with { AwaitsWhy = true },
            _ => round,
        };
    }

    public override string ToString() =>
        $"{Fault} of {Victim.Name} for {Seconds} s{(AwaitsWhy ? " and until why tells" : "")}, "
        + $"during {Change}{(Change is Change.Drain or Change.DrainJournal ? $" of {Drained.Name}" : "")}"
        + (Change == Change.MoveJournal ? $" to {Target.Name}" : "");
}
