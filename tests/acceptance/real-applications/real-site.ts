// Gives a suite three machines on which real applications run, while a client keeps writing to each.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { appendFileSync, cpSync } from 'node:fs';
import { join } from 'node:path';
import { resolveToAllMachines, startWrites, type Writes } from '../checked-writes.ts';
import { buildImages } from '../compose-real/images.ts';
import { MACHINES, prepareComposeSite, runOnLaptop, writeOnLaptop } from '../compose-site.ts';
import { useSite } from '../site-fixture.ts';
import type { Site } from '../site.ts';
import { STAND_IN_REGISTRY, startStandInRegistry } from '../stand-in-images.ts';
import { REAL_APPLICATIONS, type RealApplication, type RealName } from './applications.ts';
import { eventually } from '../../until.ts';

const WRITE_PAUSE_MS = 3_000;

export interface RealSite {
  readonly site: () => Site;
  /** Runs a script in the application's folder, where `$URL` is its address. */
  readonly run: (name: RealName, script: string) => Promise<string>;
  /** The same for a script that must exit with 1. */
  readonly fail: (name: RealName, script: string) => Promise<string>;
  /** Deploys the application and starts its client. Resolves with the output of the deployment. */
  readonly deploy: (name: RealName) => Promise<string>;
  /** The failed writes of all clients since the last call, after each has written again. */
  readonly takeFailures: () => Promise<readonly string[]>;
  /** Stops the clients and checks every acknowledged write. */
  readonly checkWrites: () => Promise<void>;
  /** The machines of the pods that use the application's volumes. */
  readonly machinesOf: (name: RealName) => Promise<readonly string[]>;
}

/** Call it inside `describe`. `SKEIN_TRANSCRIPT=1` prints the commands and their output. */
export function useRealSite(suite: Mocha.Suite, names: readonly RealName[]): RealSite {
  const site = useSite(suite, MACHINES);
  const clients = new Map<RealName, Writes>();
  const inFolder = (name: RealName, script: string): string =>
    `cd ${name}; URL=https://${REAL_APPLICATIONS[name].host}\n${script}`;
  const expecting = (expected: number) => async (name: RealName, script: string) => {
    const startMs = performance.now();
    const { code, output } = await site().onLaptop(inFolder(name, script));
    const seconds = Math.round((performance.now() - startMs) / 1_000);
    if (process.env['SKEIN_TRANSCRIPT'])
      process.stdout.write(`${name}$ ${script}  # ${seconds} s\n${output}\n`);
    assert.equal(code, expected, `${script}\n${output}`);
    return output;
  };
  const run = expecting(0);

  before(async () => {
    await prepareComposeSite(site());
    await startStandInRegistry(site());
    const { laptopHome } = site();
    const invitation = await site().machine('m1').run('skein user invite dev --role admin');
    await runOnLaptop(
      site(),
      `skein login ${/^https:\S+/m.exec(invitation)![0]}; sed -i "s|acme.crt|$PWD/&|" .curlrc`,
    );
    appendFileSync(
      join(laptopHome, 'containers/registries.conf'),
      `[[registry]]\nlocation = "${STAND_IN_REGISTRY}"\ninsecure = true\n`,
    );
    resolveToAllMachines(
      site(),
      names.map((name) => REAL_APPLICATIONS[name].host),
    );
    for (const name of names) {
      for (const [image, built, tag] of REAL_APPLICATIONS[name].images)
        await runOnLaptop(
          site(),
          `skopeo copy -q --dest-tls-verify=false oci:${await buildImages(image)}:${built} docker://${STAND_IN_REGISTRY}/${image.name}:${tag}`,
        );
      const folder = join('tests/acceptance/real-applications', name);
      cpSync(folder, join(laptopHome, name), { recursive: true });
      const password = randomBytes(8).toString('hex');
      writeOnLaptop(site(), {
        [`${name}/.env`]: `REGISTRY=${STAND_IN_REGISTRY}\nDB_PASSWORD=${password}\n`,
      });
    }
  });
  after(() => Promise.all([...clients.values()].map(({ stop }) => stop())));

  return {
    site,
    run,
    fail: expecting(1),
    deploy: async (name) => {
      const { setUp, write }: RealApplication = REAL_APPLICATIONS[name];
      const output = await run(name, 'skein deploy');
      const quietly = (script: string): Promise<string> =>
        runOnLaptop(site(), inFolder(name, script));
      // The certificate comes a moment later.
      await eventually(
        () => site().onLaptop(inFolder(name, 'curl -sS -o /dev/null $URL')),
        ({ code }) => code === 0,
      );
      await setUp?.(quietly);
      clients.set(name, startWrites(write(quietly), WRITE_PAUSE_MS));
      return output;
    },
    takeFailures: async () =>
      (await Promise.all([...clients.values()].map((client) => client.takeFailures()))).flat(),
    checkWrites: async () => {
      await Promise.all([...clients.values()].map(({ stop }) => stop()));
      for (const [name, client] of clients)
        process.stdout.write(
          `      ${name} has all ${await client.finish()} acknowledged writes\n`,
        );
    },
    machinesOf: async (name) => {
      const path = '{range .items[?(@.status.phase=="Running")]}{.spec.nodeName} {end}';
      const nodes = await run(name, `skein get pods -n ${name} -o jsonpath='${path}' 2>/dev/null`);
      return [...new Set(nodes.trim().split(' '))];
    },
  };
}
