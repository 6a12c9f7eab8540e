// Reads the users of basic authentication from a Secret in the format of htpasswd. Pure.

import type { PasswordHash } from '../route-settings.ts';

/** The proxy computes a hash in one go, so all other requests wait for it. */
const BCRYPT_COST_LIMIT = 10;
const USERS_LIMIT = 1_000;

/** Formats that the proxy's script checks. */
const SCRIPTED =
  /^(\$apr1\$[\w./]{1,8}\$[\w./]{22}|\{S?SHA\}[\w+/=]{28,100}|\{PLAIN\}[!-~]{1,100})$/;
/** Formats of crypt(3) that take a few milliseconds: DES, MD5, and SHA-2 with up to 9,999 rounds. */
const CHEAP =
  /^([\w./]{13}|\$1\$[\w./]{1,8}\$[\w./]{22}|\$[56]\$(rounds=\d{4}\$)?[\w./]{1,16}\$[\w./]{43,86})$/;
const BCRYPT = /^\$2[aby]\$(0[4-9]|[1-3]\d)\$[\w./]{53}$/;

export const PASSWORD_RULE = `at most ${USERS_LIMIT} users with apr1, SHA, crypt, or bcrypt up to cost ${BCRYPT_COST_LIMIT}`;

/** HAProxy computes each crypt(3) hash once when it loads its configuration. This is the cost in budget entries. */
export function passwordEntries({ hash, isCrypt }: PasswordHash): number {
  const cost = BCRYPT.exec(hash)?.[1];
  return cost === undefined ? (isCrypt ? 100 : 1) : 2 ** Number(cost);
}

/** `lines` have the form `USER:HASH`. `unusable` counts the lines whose user cannot log in. */
export function parsePasswords(lines: readonly string[]): {
  readonly users: readonly PasswordHash[];
  readonly unusable: number;
} {
  const entries = lines.map((line) => line.trim()).filter((line) => /^[^#]/.test(line));
  const users = new Map<string, PasswordHash>();
  for (const entry of entries.slice(0, USERS_LIMIT)) {
    const [user = '', hash = ''] = entry.split(':');
    const isCrypt = CHEAP.test(hash) || Number(BCRYPT.exec(hash)?.[1]) <= BCRYPT_COST_LIMIT;
    const isUsable = /^[^\p{Cc}]{1,100}$/u.test(user) && (isCrypt || SCRIPTED.test(hash));
    if (isUsable && !users.has(user)) users.set(user, { user, hash, isCrypt });
  }
  return { users: [...users.values()], unusable: entries.length - users.size };
}
