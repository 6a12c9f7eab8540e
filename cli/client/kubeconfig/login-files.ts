// The files of `skein login`: a kubeconfig, and beside it the tokens of a sign-in at an OIDC provider.

import { join } from 'node:path';

/** The name of the kubeconfig's user. */
export const LOGIN_USER = 'skein-login';

export const usualLoginFile = (home: string): string => join(home, '.skein', 'kubeconfig');

export const sessionFileOf = (kubeconfig: string): string => `${kubeconfig}.oidc.json`;

/** Whether a kubeconfig holds a login, and no other credentials. */
export function isLoginText(text: string): boolean {
  const users = [...text.matchAll(/^ +user: (\S+)$/gm)].map(([, user]) => user);
  return users.length > 0 && users.every((user) => user === LOGIN_USER);
}
