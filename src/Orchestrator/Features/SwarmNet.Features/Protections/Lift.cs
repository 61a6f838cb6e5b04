using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Protections;

/// <summary>A protection that a change removes or weakens.</summary>
/// <param name="Label">The label whose change does it.</param>
/// <param name="Text">A sentence that names the object, and what it loses.</param>
internal sealed record Lift(LabelDefinition Label, string Text);
