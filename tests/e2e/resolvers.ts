// Programs that resolve names as users' programs do: with glibc (getent and Node), and with musl, as on Alpine.

import { execFile } from 'node:child_process';
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { missingPackages } from '../debian-packages.ts';

const run = promisify(execFile);

/** Prints the addresses of a name, or why there are none. */
const LOOKUP = `
#include <netdb.h>
#include <stdio.h>
#include <sys/socket.h>
int main(int count, char **words) {
  struct addrinfo *found, wanted = { .ai_socktype = SOCK_STREAM };
  int problem = count < 2 ? EAI_NONAME : getaddrinfo(words[1], 0, &wanted, &found);
  if (problem) { puts(gai_strerror(problem)); return 1; }
  for (; found; found = found->ai_next) {
    char text[64];
    getnameinfo(found->ai_addr, found->ai_addrlen, text, sizeof text, 0, 0, NI_NUMERICHOST);
    puts(text);
  }
}
`;

/**
 * Puts the programs into a directory, which pods mount at /resolvers. If the musl one is unavailable, returns the
 * reason.
 */
export async function makeResolvers(directory: string): Promise<string | undefined> {
  copyFileSync('/usr/bin/getent', join(directory, 'getent'));
  const why = missingPackages([
    { name: 'gcc', holds: '/usr/bin/gcc' },
    { name: 'musl-tools', holds: '/usr/bin/musl-gcc' },
  ]);
  if (why !== undefined) return why;
  const source = join(directory, 'musl.c');
  writeFileSync(source, LOOKUP);
  await run('musl-gcc', ['-static', '-o', join(directory, 'musl'), source]);
  return undefined;
}

/**
 * For Node in a pod: prints as JSON what each resolver says of each name in its arguments, sorted. Both glibc and musl ask
 * for IPv4 and IPv6 on one socket, at once.
 */
export const ASK_ALL = `
const { execFileSync } = require('node:child_process');
const { existsSync } = require('node:fs');
const { lookup } = require('node:dns/promises');
const said = (program, ...words) => {
  try {
    return execFileSync('/resolvers/' + program, words, { encoding: 'utf8' });
  } catch (error) {
    return error.stdout || 'Name does not resolve';
  }
};
const resolvers = {
  getent: async (name) => said('getent', 'ahosts', name),
  node: (name) => lookup(name, { all: true }).then(
    (all) => all.map(({ address }) => address).join('\\n'),
    ({ code }) => (code === 'ENOTFOUND' ? 'Name does not resolve' : code)),
  ...(existsSync('/resolvers/musl') && { musl: async (name) => said('musl', name) }),
};
(async () => {
  const all = {};
  for (const name of process.argv.slice(1)) {
    for (const [resolver, ask] of Object.entries(resolvers)) {
      const lines = (await ask(name)).trim().split('\\n');
      const answer = lines.map((line) => (/^[\\d.:a-f]+\\s/.test(line) ? line.split(' ')[0] : line));
      (all[name] ??= {})[resolver] = [...new Set(answer)].sort().join();
    }
  }
  console.log(JSON.stringify(all));
})();
`;
