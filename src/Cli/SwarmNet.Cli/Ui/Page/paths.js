// A node's WireGuard paths to the other nodes.
import { poll } from './api.js';
import { h, note, show } from './dom.js';
import { address } from './route.js';
import { sign } from './words.js';

const pathsShown = 200;

/** @typedef {{ NodeID: string, Node: string, State: string, Via: string, RoundTripMs?: number }} Path */

/** @param {Path} path */
const row = ({ NodeID, Node, State, Via, RoundTripMs }) => h('a', { class: 'row', href: address(NodeID) },
  sign(State === 'down' ? 'bad' : 'ok'), h('span', { class: 'name' }, Node),
  h('span', { class: 'dim' }, State, State === 'relayed' && ` by ${Via}`, RoundTripMs != null && `, ${RoundTripMs.toFixed(1)} ms`));

/**
 * @param {string} nodeId
 * @param {AbortSignal} signal
 * @returns {HTMLElement}
 */
export function paths(nodeId, signal) {
  const element = h('div', { id: 'paths', class: 'stack' });
  /** @param {{ Paths?: Path[], Error?: string }} [tunnel] */
  const draw = ({ Paths = [], Error } = {}) => show(element, h('h3', {}, 'WireGuard paths'), note('warn', Error),
    h('div', {}, Paths.sort((a, b) => Number(b.State === 'down') - Number(a.State === 'down')).slice(0, pathsShown).map(row)));
  poll(`api/node/${nodeId}`, signal,
    (/** @type {{ WireGuard?: { Paths?: Path[] } }} */ node) => draw(node.WireGuard),
    (/** @type {Error} */ error) => draw({ Error: error.message }));
  return element;
}
