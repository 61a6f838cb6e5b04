// Finds the services that the network policy cuts off. The store cannot tell, so this compares the nodes' counts of denied attempts.
import { ask, pause, visible } from './api.js';
import { observe, services } from './swarm.js';

/** Managers ask the nodes at most every ten seconds. */
const periodMilliseconds = 5000;
const recentMilliseconds = 60000;
const pairsAsked = 10;

/** @typedef {{ From: string, To: string, Protocol: string, Port: number, Connections: number }} Edge */

/**
 * For each denied edge, its count and when that last grew.
 * @type {Map<string, { count: number, grewAt: number }> | null}
 */
let counts = null;

/** @param {Edge} edge */
const keyOf = ({ From, To, Protocol, Port }) => `${From} ${To} ${Port}/${Protocol}`;

/** @param {string} end */
const nameOfEnd = end => services.get(end)?.Name ?? end;

/**
 * Counts are never reset, so an old one matters only if nobody else reaches the server and the rules still deny that client.
 * @param {Edge} edge
 * @param {Edge[]} open
 */
async function isStillCutOff({ From, To }, open) {
  if (!services.has(From) || !services.has(To) || open.some(edge => edge.To === To)) return false;
  /** @type {{ Reasons: { Text: string }[] }} */
  const { Reasons } = await ask(`api/reaches/${From}/${To}`);
  return Reasons.some(reason => reason.Text.startsWith('the network policy denies'));
}

/** @returns {Promise<Map<string, string>>} A sentence for each service in trouble. */
async function look() {
  /** @type {{ Edges: Edge[], Denied?: Edge[] }} */
  const { Edges, Denied = [] } = await ask('api/traffic');
  const before = counts;
  counts = new Map(Denied.map(edge => {
    const old = before?.get(keyOf(edge));
    const grewAt = before && edge.Connections > (old?.count ?? 0) ? Date.now() : old?.grewAt ?? 0;
    return [keyOf(edge), { count: edge.Connections, grewAt }];
  }));
  const troubles = new Map();
  for (const [index, edge] of Denied.entries()) {
    const isRecent = Date.now() - (counts.get(keyOf(edge))?.grewAt ?? 0) < recentMilliseconds;
    const subject = services.has(edge.To) ? edge.To : edge.From;
    if (!troubles.has(subject) && (isRecent || (index < pairsAsked && await isStillCutOff(edge, Edges)))) {
      troubles.set(subject, `the network policy denies ${nameOfEnd(edge.From)} → ${nameOfEnd(edge.To)} on ${edge.Port}/${edge.Protocol}`);
    }
  }
  return troubles;
}

/**
 * The nodes are asked only while a service has rules.
 * @param {() => void} changed
 */
export async function watchDenials(changed) {
  for (;;) {
    await visible();
    const hasRules = [...services.values()].some(service => service.Rules?.length > 0);
    if (!hasRules) counts = null;

    // After a failure the last result stays. The live stream shows that the manager does not answer.
    const troubles = hasRules ? await look().catch(() => null) : new Map();
    if (troubles && observe(troubles)) changed();
    await pause(hasRules ? periodMilliseconds : 1000);
  }
}
