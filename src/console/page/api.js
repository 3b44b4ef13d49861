// Requests to dmg. The session key is kept in sessionStorage, which survives a reload and, unlike
// a cookie, belongs to one port.

const STORAGE_KEY = 'daos-console-session';
const STATUS_TIMEOUT_MS = 5000; // then the page says that dmg does not answer
const TIMEOUT_MS = 120000; // enough for the devices of a large system, through a slow tunnel

/** dmg answered, but does not accept the token or the session. */
export class Unauthorized extends Error {}

let sessionKey = null;
try {
  sessionKey = sessionStorage.getItem(STORAGE_KEY);
} catch {
  // The browser blocks site data. The session then lasts until the next reload.
}

async function request(method, path, secret, timeoutMs) {
  const response = await fetch(`api/${path}`, {
    method,
    headers: { Authorization: `Bearer ${secret}` },
    credentials: 'omit',
    signal: AbortSignal.timeout(timeoutMs),
  });
  if (response.status === 401) throw new Unauthorized();
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

export const hasSession = () => sessionKey !== null;

export async function signIn(token) {
  if (!/^[0-9a-f]+$/.test(token)) throw new Unauthorized();
  sessionKey = (await request('POST', 'session', token, TIMEOUT_MS)).key;
  try {
    sessionStorage.setItem(STORAGE_KEY, sessionKey);
  } catch {
    // As above.
  }
}

/** The state of all sections. `requests` maps the names of sections to what they should read now. */
export function getStatus(requests) {
  return request('GET', `status?${new URLSearchParams(requests)}`, sessionKey, STATUS_TIMEOUT_MS);
}

export const getData = (section) => request('GET', section, sessionKey, TIMEOUT_MS);
