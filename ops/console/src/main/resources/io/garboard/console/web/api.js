// Asks the member that served the page. The token is kept here and nowhere else, so a reload forgets it.
const NOT_PERMITTED = /user name is empty|invalid auth token|permission denied/;
const SIGN_IN = '/v3/auth/authenticate';

let token = '';

/** Who asks has to sign in, or lacks the right. The page says so by itself: it listens for the event "refused". */
export class Refused extends Error {}

export async function ask(path, body = {}, timeoutMillis = 30_000) {
  const used = token;
  // With the origin: fetch rejects a relative URL if the page was opened with credentials in its own.
  const response = await fetch(location.origin + path, {
    method: 'POST',
    // Authorization is the browser's, for the console token.
    headers: { 'Content-Type': 'application/json', ...(token && { 'Grpc-Metadata-Token': token }) },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(timeoutMillis),
  }).catch(() => {
    throw new Error('This member is unreachable.');
  });
  const text = await response.text();
  if (response.ok) {
    const anonymous = !used && path !== SIGN_IN;
    document.getElementById('unprotected').hidden = !(anonymous && response.headers.has('Garboard-Console-Open'));
    return JSON.parse(text);
  }
  const message = messageIn(text) || `This member returned HTTP status ${response.status}.`;
  if (response.status === 401 || NOT_PERMITTED.test(message)) {
    // Somebody who has signed in meanwhile need not do so again.
    if (used === token) {
      dispatchEvent(new CustomEvent('refused', { detail: message }));
    }
    throw new Refused(message);
  }
  throw new Error(message);
}

export async function signIn(name, password) {
  token = '';
  token = (await ask(SIGN_IN, { name, password })).token;
}

function messageIn(text) {
  try {
    return JSON.parse(text).message;
  } catch {
    return text; // from a proxy in between
  }
}
