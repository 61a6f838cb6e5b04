namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>The first steps of a <see cref="Deployment"/>, which calls them in this order. Only the last one is repeated.</summary>
internal interface IDeploymentSource
{
    /// <summary>Reads and checks what is to be deployed.</summary>
    void Read();

    /// <summary>Notes when the command has begun. Null if the services have to be sent one by one.</summary>
    StackTurn? TakeTurn();

    /// <summary>Builds the images.</summary>
    void Build();

    /// <summary>Plans for the swarm as it is now. No service changes.</summary>
    StackPlan Plan(DeploymentAttempt attempt);
}
