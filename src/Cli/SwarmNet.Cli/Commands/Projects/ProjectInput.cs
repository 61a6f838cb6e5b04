using System.Text.Json.Nodes;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>What each <see cref="ProjectDraft"/> of one command starts from.</summary>
/// <param name="Source">The checkout.</param>
/// <param name="Model">The project that the stack was made of.</param>
/// <param name="Choices">What the user has decided.</param>
internal sealed record ProjectInput(ProjectSource Source, JsonObject Model, ProjectChoices Choices);
