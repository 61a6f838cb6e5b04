global using SwarmNet.Manager;
global using SwarmNet.Portable;
global using SwarmNet.Protocol;
global using SwarmTask = SwarmNet.Protocol.Task;
global using Task = System.Threading.Tasks.Task;
