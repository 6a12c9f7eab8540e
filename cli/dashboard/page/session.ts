// The user's credentials: a token that only this browser tab stores, or the browser's client certificate.

import { signal } from '@preact/signals';

const KEY = 'skein-token';

/** Whether `skein dashboard` serves the page. It uses plain HTTP on loopback, which peers never do. */
export const isLocal = location.protocol === 'http:';

/** The bearer token. Empty if there is none, in which case the browser may have a client certificate. */
export const token = signal(sessionStorage.getItem(KEY) ?? '');

export function keepToken(next: string): void {
  if (next === '') sessionStorage.removeItem(KEY);
  else sessionStorage.setItem(KEY, next);
  token.value = next;
}

/** Exchanges the link's one-time code for a token, and removes the code from the URL. */
export async function redeemLink(): Promise<void> {
  const nonce = /^#word=([\w-]+)$/.exec(location.hash)?.[1];
  if (nonce === undefined) return;
  history.replaceState(null, '', `${location.pathname}#/`);
  const response = await fetch('session', { method: 'POST', body: nonce });
  if (response.ok) keepToken(await response.text());
}
