global using SwarmNet.EngineApi;
global using SwarmNet.Manager;
global using SwarmNet.Manager.Control;
global using SwarmNet.Manager.Reconcile;
global using SwarmNet.Manager.Store;
global using SwarmNet.Protocol;
global using SwarmTask = SwarmNet.Protocol.Task;
global using Task = System.Threading.Tasks.Task;
global using TaskStatus = SwarmNet.Protocol.TaskStatus;
