// Getting a session: by the one-time link, or by an access token.
import { ask, call, session } from './api.js';
import { byId, show } from './dom.js';

const linkInAddress = () => location.hash.match(/^#link=(\w+)$/)?.[1];

async function signIn(secret) {
  try {
    localStorage.setItem('session', (await ask('session', { body: { Secret: secret } })).Session);
  } catch (error) {
    show(byId('refusal'), error.message);
  }
}

/** Resolves when there is a session. */
export async function enter() {
  addEventListener('hashchange', () => linkInAddress() && location.reload());
  const link = linkInAddress();
  if (link) {
    history.replaceState(null, '', location.pathname);
    await signIn(link);
  }
  if (session()) return;

  const form = byId('by-token');
  form.hidden = location.protocol !== 'https:';
  byId('by-link').hidden = !form.hidden;
  byId('door').hidden = false;
  form.token.focus();
  await new Promise(resolve => form.addEventListener('submit', async event => {
    event.preventDefault();
    await signIn(form.token.value.trim());
    if (session()) resolve();
  }));
  byId('door').remove();
}

export async function leave() {
  try {
    await call('api/session', { method: 'DELETE' });
  } finally {
    localStorage.removeItem('session');
    location.reload();
  }
}
