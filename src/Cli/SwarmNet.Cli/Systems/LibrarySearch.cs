using System.Runtime.InteropServices;

// Only the system's libraries are imported, so the program's own folder is not searched.
[assembly: DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
