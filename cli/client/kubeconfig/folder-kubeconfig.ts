// Limits a kubeconfig that was merely found in the current folder, which may be somebody else's repository.

import { statSync } from 'node:fs';
import { isIPv4 } from 'node:net';
import { refused, type CommandFailure } from '../../shell/failure.ts';
import { readEntries } from './kubeconfig-file.ts';

/** kubectl's settings are included, because `skein` prints kubectl commands that name the file. */
const FORBIDDEN = [
  ['user', 'exec', 'it would run a program'],
  ['user', 'auth-provider', 'it would run an authentication provider'],
  ['user', 'tokenFile', 'it would send the content of another file'],
  ['cluster', 'proxy-url', 'it would send requests to a proxy'],
] as const;

export function isLoopback(server: string): boolean {
  if (!URL.canParse(server)) return false;
  const { hostname } = new URL(server);
  if (isIPv4(hostname)) return hostname.startsWith('127.');
  return hostname === 'localhost' || hostname === '[::1]';
}

const refusal = (path: string, why: string): CommandFailure =>
  refused(
    `${path} is not used, because it was only found in the current folder and ${why}. Nothing was sent to any cluster. ` +
      'If you trust the file, name it with --kubeconfig or SKEIN_KUBECONFIG. Otherwise remove it, or name another.',
  );

/** Throws unless the server is on this machine. */
export function checkFolderServer(path: string, server: string): void {
  if (isLoopback(server)) return;
  throw refusal(path, `the server ${JSON.stringify(server)} is not a loopback address`);
}

/** Throws unless the file only names servers on this machine, as the file of the demo does. */
export function checkFolderKubeconfig(path: string): void {
  if (!statSync(path).isFile()) throw refusal(path, 'it is not a regular file');
  for (const [kind, key, why] of FORBIDDEN) {
    if (readEntries(path, kind).some((entry) => entry[key])) throw refusal(path, `${why} (${key})`);
  }
  for (const { server } of readEntries(path, 'cluster')) checkFolderServer(path, String(server));
}
