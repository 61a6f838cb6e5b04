// Calls of `swarm ui`. The session is in the origin's storage and not in a cookie, which browsers would also give to every other port of the host.

export const session = () => localStorage.getItem('session') ?? '';

/** A change that waits longer than this, as behind other requests of the browser, is refused instead of carried out late. */
const changeMilliseconds = 10000;

/** The server's clock, less that of the browser. */
let clockOffset = NaN;

/** The response, or an Error with the server's sentence. With a body it is a POST. */
export async function call(path, { body, signal, method = body ? 'POST' : 'GET' } = {}) {
  const sent = session();
  const deadline = Math.round(Date.now() + clockOffset + changeMilliseconds);
  const headers = { 'Swarmnet-Session': sent, ...body && !Number.isNaN(deadline) && { 'Swarmnet-Deadline': deadline } };
  const response = await fetch(path, { method, signal, body: JSON.stringify(body), headers })
    .catch(() => Promise.reject(new Error('swarm ui does not answer')));
  if (response.headers.has('Swarmnet-Clock')) clockOffset = response.headers.get('Swarmnet-Clock') - Date.now();
  if (response.ok) return response;
  if (response.status === 401 && path.startsWith('api/')) {
    if (sent === session()) localStorage.removeItem('session');
    location.reload();
  }
  throw new Error((await response.json().catch(() => ({}))).message ?? `status ${response.status}`);
}

export const ask = async (path, options) => (await call(path, options)).json();

export const pause = milliseconds => new Promise(resolve => setTimeout(resolve, milliseconds));

/** Waits until somebody can see the page. */
export async function visible() {
  while (document.hidden) await new Promise(resolve => document.addEventListener('visibilitychange', resolve, { once: true }));
}

/** Asks every few seconds while the page is visible, until the signal. */
export async function poll(path, signal, answered, failed) {
  while (!signal.aborted) {
    await ask(path, { signal }).then(answered).catch(error => signal.aborted || failed(error));
    await pause(4000);
    await visible();
  }
}
