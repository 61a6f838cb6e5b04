// The processor and memory use of the tasks that the panel shows. Their nodes are asked only while it is open.
import { ask, pause, visible } from './api.js';
import { bytes } from './words.js';

const tasksAsked = 64;

/** @typedef {{ cpu_usage?: { total_usage?: number }, system_cpu_usage?: number, online_cpus?: number }} Processor */
/**
 * @typedef {object} Stats
 * @property {string} TaskID
 * @property {Processor} [cpu_stats]
 * @property {Processor} [precpu_stats]
 * @property {{ usage?: number, stats?: { inactive_file?: number } }} [memory_stats]
 */

/**
 * Counts as `swarm stats` does: 100 % for each processor, and memory without inactive files.
 * @param {Stats} stats
 */
function describe({ cpu_stats: now, precpu_stats: before, memory_stats: memory }) {
  const machine = (now?.system_cpu_usage ?? 0) - (before?.system_cpu_usage ?? 0);
  const own = (now?.cpu_usage?.total_usage ?? 0) - (before?.cpu_usage?.total_usage ?? 0);
  const percent = machine > 0 ? own / machine * (now?.online_cpus ?? 0) * 100 : 0;
  return `${percent.toFixed(1)} % CPU, ${bytes((memory?.usage ?? 0) - (memory?.stats?.inactive_file ?? 0))}`;
}

/**
 * @param {() => string[]} shown The IDs of the tasks that are shown now.
 * @param {AbortSignal} signal
 * @param {(usage: Map<string, string>, problem: string) => void} changed
 */
export async function followUsage(shown, signal, changed) {
  // The panel draws its tasks right after it has started this.
  await pause(0);
  while (!signal.aborted) {
    const ids = shown().slice(0, tasksAsked);
    try {
      /** @type {{ Items: Stats[], Missing: { Node: string, Reason: string }[] }} */
      const { Items, Missing } = ids.length ? await ask(`api/stats/${ids.join('/')}`, { signal }) : { Items: [], Missing: [] };
      changed(new Map(Items.map(stats => [stats.TaskID, describe(stats)])), Missing[0] ? `${Missing[0].Node}: ${Missing[0].Reason}` : '');
    } catch (error) {
      if (!signal.aborted) changed(new Map(), /** @type {Error} */ (error).message);
    }
    await pause(4000);
    await visible();
  }
}
