// Measures `skein deploy` of examples/compose from a distance, with an image of 300 MB, for this checkout and for 0.5.0.
//
//   node dist/tests/bench/deploy.bench.js [--round-trip-ms 50] [--rounds 5] [--only current|0.5.0]

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { MACHINES, prepareComposeSite, runOnLaptop } from '../acceptance/compose-site.ts';
import { startSite, type Site } from '../acceptance/site.ts';
import { currentArchive, releasedArchive } from '../e2e/released-build.ts';
import { median } from './consensus/contender.ts';

const { values: options } = parseArgs({
  options: {
    'round-trip-ms': { type: 'string', default: '50' },
    rounds: { type: 'string', default: '5' },
    only: { type: 'string' },
  },
});

const LINK = fileURLToPath(new URL('deploy/distant-link.js', import.meta.url));
const [API_PORT, LINK_PORT, DIRECT_PORT] = [6443, 16_443, 16_444];

/** From now on, the laptop reaches the API through the link. Returns the function that ends the link. */
async function moveAway(site: Site): Promise<() => void> {
  const [address] = site.addresses.get('m1')!.public;
  const words = [
    process.execPath,
    LINK,
    options['round-trip-ms'],
    LINK_PORT,
    address,
    DIRECT_PORT,
  ].map(String);
  const [program, ...args] = [...site.laptopNetwork, ...words];
  const link = spawn(program!, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  await once(link.stdout, 'data');
  await runOnLaptop(
    site,
    `nft 'add table ip distance; add chain ip distance output { type nat hook output priority -100; };
      add rule ip distance output tcp dport ${API_PORT} redirect to :${LINK_PORT};
      add rule ip distance output tcp dport ${DIRECT_PORT} dnat to ${address}:${API_PORT}'`,
  );
  return () => void link.kill();
}

async function measure(site: Site, archive: string): Promise<Readonly<Record<string, number>>> {
  const secondsFor = async (script: string): Promise<number> => {
    const startMs = performance.now();
    await runOnLaptop(site, script);
    return Math.round(performance.now() - startMs) / 1_000;
  };
  await prepareComposeSite(site, archive);
  const [invitation] = /^https:\S+$/m.exec(
    await site.machine('m1').run('skein user invite dev --role admin'),
  )!;
  await runOnLaptop(
    site,
    `skein login ${invitation}; cp -r ${process.cwd()}/examples/compose/. .; echo DB_PASSWORD=bench > .env
    head -c 85000000 /dev/urandom > web/assets; sed -i 's/^COPY app.py/COPY assets \\/\\n&/' web/Dockerfile`,
  );
  const endLink = await moveAway(site);
  try {
    const first = await secondsFor('skein deploy');
    const changeLine = 'echo "# $(date +%s%N)" >> web/app.py; skein deploy';
    const times: Record<string, number[]> = {};
    const repeat = async (steps: Readonly<Record<string, string>>): Promise<void> => {
      for (let round = 0; round < Number(options.rounds); round++) {
        for (const [name, script] of Object.entries(steps)) {
          // The old pods of the last step end meanwhile.
          await runOnLaptop(site, 'sleep 3');
          (times[name] ??= []).push(await secondsFor(script));
        }
      }
    };
    await repeat({
      build: 'buildah build --layers --format=docker web',
      unchanged: 'skein deploy',
      changedLine: changeLine,
    });
    // Only the responses of a service with a host are checked.
    await runOnLaptop(site, "sed -i '/x-skein: { host/d' compose.yaml; skein deploy");
    await repeat({ changedLineUnchecked: changeLine });
    console.error(archive, times);
    return {
      first,
      ...Object.fromEntries(Object.entries(times).map(([name, all]) => [name, median(all)])),
    };
  } finally {
    endLink();
  }
}

const figures: Record<string, unknown> = {};
for (const name of options.only === undefined ? ['current', '0.5.0'] : [options.only]) {
  const archive = await (name === '0.5.0' ? releasedArchive(name) : currentArchive());
  const site = await startSite(MACHINES, [archive]);
  try {
    figures[name] = await measure(site, archive);
  } finally {
    await site.close();
  }
}
console.log(JSON.stringify({ bench: 'deploy', unit: 's', ...figures }));
