// Publishes the probe's image under the repository name of each image that it replaces.

import { resolve } from 'node:path';
import { runOnLaptop } from '../compose-site.ts';
import type { Site } from '../site.ts';
import { STAND_IN_REGISTRY, startStandInRegistry } from '../stand-in-images.ts';

const SCRIPT = resolve('tests/acceptance/compose-probe/probe.sh');
const FIRST_ID = 900;

/** `accounts` are the names of the users and groups that the image must have. Returns the image's name. */
export type PublishProbe = (replaced: string, accounts: readonly string[]) => Promise<string>;

function filesWith(accounts: readonly string[]): string {
  const ids = [['root', 0] as const, ...accounts.map((name, at) => [name, FIRST_ID + at] as const)];
  return `install -m 755 ${SCRIPT} probe
    mkdir -p etc probe-www/cgi-bin; mkdir -m 1777 tmp
    printf '%s\\n' ${ids.map(([name, id]) => `${name}:x:${id}:${id}::/home/${name}:/bin/sh`).join(' ')} > etc/passwd
    printf '%s\\n' ${ids.map(([name, id]) => `${name}:x:${id}:`).join(' ')} > etc/group
    printf '%s\\n' '#!/bin/sh' 'echo Content-Type: text/plain; echo; echo "served by $PROBE_SERVICE for $REMOTE_ADDR"' > probe-www/cgi-bin/client
    chmod 755 probe-www/cgi-bin/client`;
}

/** Skein recognises proxies and their companions by this part of an image's name. */
const repositoryOf = (image: string): string =>
  image
    .replace(/@.*/, '')
    .replace(/:[^/]*$/, '')
    .replace(/^[^/]*[.:][^/]*\//, '');

export async function startProbeRegistry(site: Site): Promise<PublishProbe> {
  const publish = await startStandInRegistry(site);
  const published = new Set<string>();
  return async (replaced, accounts) => {
    const tag = ['probe', ...accounts].join('-');
    const [original, name] = [`probe:${tag}`, `${repositoryOf(replaced)}:${tag}`];
    if (!published.has(original)) await publish(original, { files: filesWith(accounts) });
    published.add(original);
    if (!published.has(name))
      await runOnLaptop(
        site,
        `skopeo copy -q --src-tls-verify=false --dest-tls-verify=false docker://${STAND_IN_REGISTRY}/${original} docker://${STAND_IN_REGISTRY}/${name}`,
      );
    published.add(name);
    return `${STAND_IN_REGISTRY}/${name}`;
  };
}
