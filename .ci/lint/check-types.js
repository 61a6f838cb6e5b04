// Does what "tsc --checkJs --strict --noEmit FILE..." does, but reports only on the named files.
// tsc itself would also report on the exempt modules that they import.
import ts from "typescript";

const files = process.argv.slice(2);
const program = ts.createProgram(files, {
  allowJs: true,
  checkJs: true,
  strict: true,
  noEmit: true,
  target: ts.ScriptTarget.ES2022,
  module: ts.ModuleKind.ES2022,
  moduleResolution: ts.ModuleResolutionKind.Bundler,
  moduleDetection: ts.ModuleDetectionKind.Force,
  types: [],
});
const diagnostics = files.flatMap((file) => ts.getPreEmitDiagnostics(program, program.getSourceFile(file)));
process.stdout.write(ts.formatDiagnostics(diagnostics, ts.createCompilerHost({})));
process.exitCode = diagnostics.length === 0 ? 0 : 1;
