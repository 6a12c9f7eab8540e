// The user's credentials: a login that all tabs share, a pasted token that only this tab stores, or the browser's
// client certificate. None is a cookie, so no other site or port can make the browser send one.

import { computed, signal } from '@preact/signals';

const TOKEN_KEY = 'skein-token';
const LOGIN_KEY = 'skein-login';
const ATTEMPT_KEY = 'skein-sign-in';
const LOGIN_PREFIX = 'skein-login.';
const LOGINS_PATH = '/apis/skein.dev/v1/logins';
const SIGN_IN_LINK = /^#(invite|ca)=/;
const ROLE_GROUP = /^(?:zone:[^:]+:)?system:skein:(?:view|edit|admin)(?::([^:]+))?$/;
/** An ID token is replaced this long before it expires. */
const MARGIN_MS = 10_000;

interface StoredLogin {
  readonly token: string;
  /** The rest is for a sign-in at an OIDC provider. */
  readonly issuer?: string;
  readonly refreshToken?: string | undefined;
  readonly expiresAtMs?: number;
}

const storedLogin = (): StoredLogin =>
  JSON.parse(localStorage.getItem(LOGIN_KEY) ?? '{"token":""}') as StoredLogin;

const storedToken = (): string => sessionStorage.getItem(TOKEN_KEY) ?? storedLogin().token;

/** Whether `skein dashboard` serves the page. It uses plain HTTP on loopback, which peers never do. */
export const isLocal = location.protocol === 'http:';

/** The invitation link that has opened this page, until it is used. Loading the page does not use it up. */
export const invitation = signal(location.hash.startsWith('#invite=') ? location.href : '');
if (SIGN_IN_LINK.test(location.hash)) history.replaceState(null, '', `${location.pathname}#/`);

/** The bearer token. Empty if there is none, in which case the browser may have a client certificate. */
export const token = signal(invitation.value === '' ? storedToken() : '');

/** Like `token`, but unchanged when an ID token is refreshed, so that the page keeps its state. */
export const credential = computed(() => {
  const { token: stored, issuer } = storedLogin();
  return token.value === stored ? (issuer ?? stored) : token.value;
});

/** Why the last credential or sign-in was refused. */
export const refusal = signal('');

/** The first tab whose login is refused signs all tabs out, and tells them why. */
const refusals = new BroadcastChannel(LOGIN_KEY);
refusals.addEventListener('message', ({ data }: MessageEvent<string>) => {
  if (sessionStorage.getItem(TOKEN_KEY) === null) refusal.value = data;
});

addEventListener('hashchange', () => SIGN_IN_LINK.test(location.hash) && location.reload());
addEventListener('storage', () => invitation.value === '' && (token.value = storedToken()));

export const isInvited = (): boolean => token.value.startsWith(LOGIN_PREFIX);

/** The token of the invited user's login that this origin stores; empty if there is none. */
export function invitedToken(): string {
  const { token: stored } = storedLogin();
  return stored.startsWith(LOGIN_PREFIX) ? stored : '';
}

/** The namespaces of an invited user's roles, from their groups. Empty with a role in the whole cluster, or with none. */
export function invitedNamespaces(groups: readonly string[]): readonly string[] {
  const roles = groups.map((group) => ROLE_GROUP.exec(group)).filter((role) => role !== null);
  const namespaces = roles.map(([, namespace = '']) => namespace);
  return namespaces.includes('') ? [] : namespaces;
}

/** Rejects with the API's message, and its status code as the cause. */
export async function post<T>(path: string, body: object, bearer = ''): Promise<T> {
  const headers = {
    'content-type': 'application/json',
    ...(bearer !== '' && { authorization: `Bearer ${bearer}` }),
  };
  const response = await fetch(path, { method: 'POST', headers, body: JSON.stringify(body) });
  const answer = (await response.json()) as T & { readonly message?: string };
  if (!response.ok) throw new Error(answer.message, { cause: response.status });
  return answer;
}

/** Ends this browser's login at the cluster too, so that a copy of its token is worthless. */
function forgetLogin(): void {
  const { token: old } = storedLogin();
  localStorage.removeItem(LOGIN_KEY);
  if (!old.startsWith(LOGIN_PREFIX)) return;
  const headers = { authorization: `Bearer ${old}` };
  fetch(`${LOGINS_PATH}/current`, { method: 'DELETE', headers, keepalive: true }).catch(() => {});
}

/** Keeps a token for this tab. The empty token signs out. */
export function keepToken(next: string): void {
  if (next !== '') sessionStorage.setItem(TOKEN_KEY, next);
  else if (sessionStorage.getItem(TOKEN_KEY) !== null) sessionStorage.removeItem(TOKEN_KEY);
  else {
    // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a channel has no target origin
    if (refusal.value !== '') refusals.postMessage(refusal.value);
    forgetLogin();
  }
  token.value = storedToken();
}

export function keepLogin(login: StoredLogin): void {
  const old = storedLogin();
  if (old.issuer === undefined && old.token !== login.token) forgetLogin();
  sessionStorage.removeItem(TOKEN_KEY);
  localStorage.setItem(LOGIN_KEY, JSON.stringify(login));
  refusal.value = '';
  invitation.value = '';
  token.value = login.token;
}

export interface InvitedUser {
  readonly user: string;
  readonly role: string;
  readonly namespace: string;
  readonly roles: readonly Omit<InvitedUser, 'user' | 'roles'>[];
}

/** Signs in with the invitation. A dry run only says whom it is for. */
export async function acceptInvitation(dryRun: boolean): Promise<InvitedUser> {
  const secret = `${LOGIN_PREFIX}${/#invite=([^,]*)/.exec(invitation.value)?.[1]}`;
  type Login = { readonly status: InvitedUser & { readonly token: string } };
  const { status } = await post<Login>(LOGINS_PATH, { spec: { dryRun } }, secret);
  if (!dryRun) keepLogin({ token: status.token });
  return status;
}

/** Continues without the invitation, with this browser's earlier login if there is one. */
export function dropInvitation(): void {
  refusal.value = '';
  invitation.value = '';
  token.value = storedToken();
}

/** Sends the browser to the provider, which sends it back to this page. */
export async function signInAt(issuer: string): Promise<void> {
  const redirectUri = `${location.origin}${location.pathname}`;
  const step = { step: 'start', issuer, redirectUri };
  const { url, attempt } = await post<{ url: string; attempt: unknown }>('/sign-in', step);
  sessionStorage.setItem(ATTEMPT_KEY, JSON.stringify({ issuer, attempt, route: location.hash }));
  location.assign(url);
}

async function obtainLogin(issuer: string, step: Record<string, unknown>): Promise<StoredLogin> {
  type Tokens = { idToken: string; refreshToken?: string; expiresInMs: number };
  const tokens = await post<Tokens>('/sign-in', { issuer, ...step });
  const { idToken, refreshToken = step['refreshToken'] as string | undefined } = tokens;
  return { token: idToken, issuer, refreshToken, expiresAtMs: Date.now() + tokens.expiresInMs };
}

/**
 * Replaces an ID token that is about to expire, or that the API has `rejected`. Tabs take turns, since a refresh token
 * may work only once.
 */
export async function refreshLogin(rejected?: string): Promise<void> {
  const { token: old, expiresAtMs } = storedLogin();
  if (old !== token.value || expiresAtMs === undefined) return;
  if (old !== rejected && Date.now() < expiresAtMs - MARGIN_MS) return;
  await navigator.locks.request(LOGIN_KEY, async () => {
    const { issuer = '', refreshToken, ...login } = storedLogin();
    if (login.token !== old) token.value = storedToken();
    if (login.token !== old || refreshToken === undefined) return;
    const next = await obtainLogin(issuer, { step: 'refresh', refreshToken }).catch(
      (error: Error) => {
        // While the provider is down, the login is kept. Once it refuses, the token expires with its message.
        if (error.cause !== 401) throw error;
        return { ...login, issuer };
      },
    );
    // The user may have signed out meanwhile.
    if (storedLogin().token === old) keepLogin(next);
  });
}

/** Completes what the URL carries: a provider's response, or the one-time code of `skein dashboard`. */
export async function redeemLink(): Promise<void> {
  const pending = sessionStorage.getItem(ATTEMPT_KEY);
  if (pending !== null && location.search.includes('state=')) {
    const { issuer, attempt, route } = JSON.parse(pending) as Record<string, string>;
    const callback = location.href;
    sessionStorage.removeItem(ATTEMPT_KEY);
    history.replaceState(null, '', `${location.pathname}${route}`);
    dispatchEvent(new HashChangeEvent('hashchange'));
    return obtainLogin(issuer!, { step: 'finish', callback, attempt }).then(
      keepLogin,
      (error: Error) => {
        refusal.value = error.message;
      },
    );
  }
  const nonce = /^#word=([\w-]+)$/.exec(location.hash)?.[1];
  if (nonce === undefined) return;
  history.replaceState(null, '', `${location.pathname}#/`);
  const response = await fetch('session', { method: 'POST', body: nonce });
  if (response.ok) keepToken(await response.text());
}
